package dev.queencell.http.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Marker;

/**
 * Makes complaints that repeat rarer in the log: the same text of the same logger, whatever its
 * values, comes after one second, two, four and so on, at last every ten minutes, and says how many
 * like it were left out. After ten quiet minutes it is new again. Named in each service's {@code
 * logback.xml}. Thread-safe.
 */
public final class RepeatedMessages extends TurboFilter {
  private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  /** Texts that are made up of values are many; they are forgotten together. */
  private static final int TEXTS_MAX = 1_000;

  private static final String LEFT_OUT = " more like it were left out)";

  private final LongSupplier nanoTime;

  /** Guarded by this. */
  private final Map<Text, Repeats> texts = new HashMap<>();

  private record Text(String logger, String format) {}

  private record Repeats(long shownNanos, long pauseNanos, long leftOut) {}

  /** As logback makes it. */
  public RepeatedMessages() {
    this(System::nanoTime);
  }

  RepeatedMessages(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  @Override
  public FilterReply decide(
      Marker marker, Logger logger, Level level, String format, Object[] values, Throwable cause) {
    if (format == null
        || !level.isGreaterOrEqual(Level.WARN)
        || !level.isGreaterOrEqual(logger.getEffectiveLevel())
        || format.endsWith(LEFT_OUT)) {
      return FilterReply.NEUTRAL;
    }
    long leftOut = leftOut(new Text(logger.getName(), format));
    if (leftOut <= 0) {
      return leftOut == 0 ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
    var text = format + " (" + leftOut + LEFT_OUT;
    logger.log(marker, Logger.FQCN, Level.toLocationAwareLoggerInteger(level), text, values, cause);
    return FilterReply.DENY;
  }

  /** How many were left out since the last one that was shown; below 0: this one is too. */
  private synchronized long leftOut(Text text) {
    long now = nanoTime.getAsLong();
    var repeats = texts.get(text);
    if (repeats == null || now - repeats.shownNanos >= 2 * PAUSE_NANOS_MAX) {
      if (texts.size() >= TEXTS_MAX) {
        texts.clear();
      }
      texts.put(text, new Repeats(now, PAUSE_NANOS_MIN, 0));
      return 0;
    }
    if (now - repeats.shownNanos < repeats.pauseNanos) {
      texts.put(text, new Repeats(repeats.shownNanos, repeats.pauseNanos, repeats.leftOut + 1));
      return -1;
    }
    texts.put(text, new Repeats(now, Math.min(2 * repeats.pauseNanos, PAUSE_NANOS_MAX), 0));
    return repeats.leftOut;
  }
}
