package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cron expression and options that define when a schedule runs, for {@link
 * TimerOperation#schedule(String, String, Cron, byte[])}. The broker checks the expression.
 * Immutable: each method returns a changed copy.
 */
public final class Cron {
  /** The header of a run's message that holds its planned instant, without the jitter. */
  public static final String SCHEDULED_AT_HEADER = "queen-scheduled-at";

  /** The header that holds the number of missed runs, on the first run after an outage. */
  public static final String MISSED_RUNS_HEADER = "queen-missed-runs";

  private static final Duration JITTER_MAX = Duration.ofDays(1);

  final Map<String, Object> fields;

  private Cron(Map<String, Object> fields) {
    this.fields = fields;
  }

  /**
   * The times of an expression, in UTC.
   *
   * @param expression five fields: minute, hour, day of the month, month and day of the week; or a
   *     macro such as {@code @daily}
   */
  public static Cron of(String expression) {
    return new Cron(Map.of("cron", expression));
  }

  /** The zone in which the expression is read, such as {@code ZoneId.of("Europe/Berlin")}. */
  public Cron timeZone(ZoneId zone) {
    // ZoneOffset.UTC is named "Z", which is no IANA name.
    return with("timeZone", zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId());
  }

  /** Skips the runs that an outage has missed. By default one run stands for all missed ones. */
  public Cron skipMissed() {
    return with("missed", "skip");
  }

  /** Skips a run while the message of the last run is not completed. */
  public Cron skipOverlap() {
    return with("overlap", "skip");
  }

  /**
   * Delays each run by up to this much, which spreads out the schedules of one instant.
   *
   * @param most up to a day; rounded up to whole seconds
   */
  public Cron jitter(Duration most) {
    if (most.isNegative() || most.compareTo(JITTER_MAX) > 0) {
      throw new IllegalArgumentException("the jitter is " + most + "; it takes 0 to 24 hours");
    }
    return with("jitterSeconds", most.plusSeconds(1).minusNanos(1).toSeconds());
  }

  private Cron with(String name, Object value) {
    return new Cron(Json.with(fields, name, value));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Cron cron && fields.equals(cron.fields);
  }

  @Override
  public int hashCode() {
    return fields.hashCode();
  }

  @Override
  public String toString() {
    return fields.toString();
  }
}
