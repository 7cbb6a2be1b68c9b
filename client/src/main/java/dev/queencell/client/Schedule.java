package dev.queencell.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A recurring timer, as the broker reports it. {@link Timers#get} reads its message.
 *
 * @param deliverAt the next run, with its jitter
 * @param missed the policy for runs missed in an outage: {@code once} or {@code skip}
 * @param overlap the policy while the last run is not completed: {@code allow} or {@code skip}
 * @param nextRuns the next three planned instants, without jitter
 * @param runs the number of messages that it has pushed
 * @param lastRunAt null before the first run
 */
public record Schedule(
    String timerKey,
    Instant deliverAt,
    String cron,
    String timeZone,
    String missed,
    String overlap,
    int jitterSeconds,
    List<Instant> nextRuns,
    long runs,
    @Nullable Instant lastRunAt,
    Skipped skipped) {

  /**
   * The numbers of a schedule's runs that pushed no message, by reason.
   *
   * @param missed fell into an outage
   * @param overlap the last run was not completed
   * @param blocked the tenant could not push
   * @param failed the payload could not be decrypted or unpacked
   */
  public record Skipped(
      long missed, long overlap, long queueFull, long queuePaused, long blocked, long failed) {
    public long total() {
      return missed + overlap + queueFull + queuePaused + blocked + failed;
    }
  }

  /** The schedules among a page of timers. A truncated page may have none. */
  public record Page(List<Schedule> rows, boolean truncated, @Nullable String nextAfter) {}
}
