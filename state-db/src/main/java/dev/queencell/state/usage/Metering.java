package dev.queencell.state.usage;

import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.token.Sha256;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the batches of usage counts that proxies send, each exactly once. One transaction records
 * a batch's id and adds its rows to the sums by minute, day and month. So a resent batch changes
 * nothing while its id is kept, and a batch old enough for its id to have expired is refused for
 * the age of its minutes.
 *
 * <p>A minute over ten minutes in the database's future comes from a clock that is ahead. It is
 * counted at the database's current minute, so the usage is billed, in the month in which it is
 * reported.
 *
 * <p>The same transaction checks the counts against the monthly quota.
 */
public final class Metering {
  /**
   * The usage counts of one minute, one cluster and one class of request. Its string form is part
   * of the batch digests that the database stores.
   */
  public record Sample(
      UUID clusterId,
      Instant minute,
      String opClass,
      long reqs,
      long msgs,
      long bytesIn,
      long bytesOut) {
    Sample at(Instant other) {
      return new Sample(clusterId, other, opClass, reqs, msgs, bytesIn, bytesOut);
    }
  }

  /** The number of runs of a cluster's cron schedules that are yet to be billed. */
  private record Rise(UUID clusterId, long runs) {
    Sample at(Instant minute) {
      return new Sample(clusterId, minute, "push", 0, runs, 0, 0);
    }
  }

  public static final List<String> OP_CLASSES =
      List.of("push", "txn", "delivery", "configure", "read");

  /** The usage classes that a row of a batch may have. */
  public static final List<String> ROW_CLASSES =
      Stream.concat(OP_CLASSES.stream(), Tallies.CLASSES.stream()).toList();

  public static final int ROWS_MAX = 4000;

  /** The maximum of a row's numbers: JSON carries it exactly, and sums do not overflow. */
  public static final long NUMBER_MAX = 1L << 53;

  /** Older minutes are refused. */
  public static final int MINUTE_AGE_DAYS_MAX = 45;

  /** How long batch ids are kept: longer than the age of any batch that is accepted. */
  static final int BATCH_KEPT_DAYS = 60;

  /** A minute that is at most this far ahead of the database's clock is counted as reported. */
  private static final long AHEAD_SECONDS_MAX = 600;

  private static final long MINUTE_SECONDS = 60;
  private static final long DAY_SECONDS = 86_400;

  private static final Comparator<Sample> BY_KEY =
      Comparator.comparing(Sample::clusterId)
          .thenComparing(Sample::minute)
          .thenComparing(Sample::opClass);

  private Metering() {}

  /**
   * Counts a batch, unless it was counted.
   *
   * @param samples each key once
   * @return whether this call counted it
   * @throws HttpProblem 409 when the id came with other rows, 400 {@code too_old}
   */
  public static boolean count(Mutation tx, UUID batchId, List<Sample> samples, MonthlyQuotas quotas)
      throws SQLException {
    var sorted = samples.stream().sorted(BY_KEY).toList();
    var digest = digest(sorted);
    if (tx.change("usage/note_batch", batchId, digest) == 0) {
      var known = tx.one("usage/digest_of_batch", String.class, batchId).orElseThrow();
      if (!known.equals(digest)) {
        throw Refusal.conflict("batch_id: that id was used for other rows");
      }
      return false;
    }
    long nowSeconds = tx.number("usage/now");
    refuseTooOld(sorted, nowSeconds);
    var byKind =
        noneAhead(sorted, nowSeconds).stream()
            .collect(Collectors.partitioningBy(sample -> OP_CLASSES.contains(sample.opClass())));
    tx.change("usage/take_turn");
    add(tx, byKind.get(true), true);
    if (!byKind.get(false).isEmpty()) {
      Tallies.add(tx, byKind.get(false));
    }
    quotas.judge(tx, sorted.stream().map(Sample::clusterId).distinct().toList());
    return true;
  }

  /**
   * Bills the runs of schedules that no earlier report included, as pushed messages of the current
   * minute. They do not count as activity: a forgotten schedule keeps no tenant from being dormant.
   *
   * @param reported the reported runs by cluster; a deleted cluster is skipped
   */
  public static void countRuns(Mutation tx, Map<UUID, ScheduledRuns> reported, MonthlyQuotas quotas)
      throws SQLException {
    var ids = List.copyOf(reported.keySet());
    tx.change("usage/take_turn");
    var rises =
        tx.list(
            "usage/raise_billed_runs",
            Rise.class,
            ids,
            ids.stream().map(id -> reported.get(id).sinceMicros()).toList(),
            ids.stream().map(id -> reported.get(id).total()).toList());
    if (!rises.isEmpty()) {
      var minute = Instant.ofEpochSecond(tx.number("usage/now")).truncatedTo(ChronoUnit.MINUTES);
      add(tx, rises.stream().map(rise -> rise.at(minute)).toList(), false);
      quotas.judge(tx, rises.stream().map(Rise::clusterId).toList());
    }
  }

  private static void add(Tx tx, List<Sample> samples, boolean isActivity) throws SQLException {
    var clusters = each(samples, Sample::clusterId);
    var minutes = each(samples, Sample::minute);
    var msgs = each(samples, Sample::msgs);
    var classes = each(samples, Sample::opClass);
    Object[] columns = {
      clusters,
      minutes,
      classes,
      each(samples, Sample::reqs),
      msgs,
      each(samples, Sample::bytesIn),
      each(samples, Sample::bytesOut)
    };
    tx.change("usage/add_minutes", columns);
    tx.change("usage/add_days", columns);
    tx.change("usage/add_months", clusters, minutes, classes, msgs, isActivity);
  }

  private static List<?> each(List<Sample> samples, Function<Sample, ?> field) {
    return samples.stream().map(field).toList();
  }

  private static void refuseTooOld(List<Sample> samples, long nowSeconds) {
    for (var sample : samples) {
      if (sample.minute().getEpochSecond() < nowSeconds - MINUTE_AGE_DAYS_MAX * DAY_SECONDS) {
        throw new HttpProblem(
            400,
            "minute %s is more than %d days ago; usage that old can't be deduplicated"
                .formatted(sample.minute(), MINUTE_AGE_DAYS_MAX),
            "too_old");
      }
    }
  }

  /** The same counts, with no minute ahead of the database's clock. */
  private static List<Sample> noneAhead(List<Sample> samples, long nowSeconds) {
    var latest = Instant.ofEpochSecond(nowSeconds + AHEAD_SECONDS_MAX);
    var present = Instant.ofEpochSecond(nowSeconds - nowSeconds % MINUTE_SECONDS);
    return samples.stream()
        .map(sample -> sample.minute().isAfter(latest) ? sample.at(present) : sample)
        .toList();
  }

  /** Hashes the sorted rows, so that their order in a resent batch doesn't matter. */
  private static String digest(List<Sample> samples) {
    return Sha256.hex(samples.stream().map(sample -> sample + "\n").collect(Collectors.joining()));
  }
}
