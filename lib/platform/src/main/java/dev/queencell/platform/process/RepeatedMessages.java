package dev.queencell.platform.process;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.ConsoleAppender;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A Logback appender that suppresses repeated warnings and errors with exponential backoff. The
 * same message template of the same logger is logged again after one second, two, four and so on,
 * up to every ten minutes, with the number of suppressed messages. A long quiet period resets the
 * backoff. Each service's {@code logback.xml} uses it; a turbo filter would run in each of Jetty's
 * many {@code isDebugEnabled} calls. Thread-safe.
 */
public final class RepeatedMessages extends ConsoleAppender<ILoggingEvent> {
  private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(10);

  /** Bounds the tracked texts, since texts with values in them are many. All are then dropped. */
  private static final int TEXTS_MAX = 1_000;

  private final LongSupplier nanoTime;

  /** Guarded by this. */
  private final Map<Text, Repeats> texts = new HashMap<>();

  private record Text(String logger, String format) {}

  private record Repeats(long shownNanos, long pauseNanos, long leftOut) {}

  /** The constructor that logback calls. */
  public RepeatedMessages() {
    this(System::nanoTime);
  }

  RepeatedMessages(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  @Override
  protected void append(ILoggingEvent event) {
    boolean isComplaint = event.getLevel().isGreaterOrEqual(Level.WARN);
    long leftOut = isComplaint ? leftOut(new Text(event.getLoggerName(), event.getMessage())) : 0;
    if (leftOut >= 0) {
      super.append(leftOut == 0 ? event : withLeftOut(event, leftOut));
    }
  }

  private static ILoggingEvent withLeftOut(ILoggingEvent event, long leftOut) {
    var longer = new LoggingEvent();
    longer.setInstant(event.getInstant());
    longer.setLevel(event.getLevel());
    longer.setLoggerName(event.getLoggerName());
    longer.setMDCPropertyMap(Map.of());
    longer.setMessage(
        "%s (%d similar messages were suppressed)".formatted(event.getFormattedMessage(), leftOut));
    if (event.getThrowableProxy() instanceof ThrowableProxy cause) {
      longer.setThrowableProxy(cause);
    }
    return longer;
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
