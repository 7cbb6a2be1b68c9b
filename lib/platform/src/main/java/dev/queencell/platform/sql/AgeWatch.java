package dev.queencell.platform.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls a PostgreSQL server's {@link DatabaseAges}, such as the age of its oldest snapshot, every
 * few seconds.
 *
 * <p>PostgreSQL shows every role which transactions are open, but not when those of other roles
 * began, and it keeps no time for the snapshots of replicas. So this class also records when it
 * first saw each transaction or replica, and counts from the earlier of the two times. Thread-safe.
 */
final class AgeWatch {
  private static final Logger LOG = LoggerFactory.getLogger(AgeWatch.class);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private Map<String, Long> firstSeenNanos = Map.of();
  private long nextNanos = System.nanoTime();
  private boolean warned;
  private volatile DatabaseAges ages = DatabaseAges.NONE;

  /**
   * One thing that ages in PostgreSQL, such as an open transaction or a replication slot, with its
   * size and age. A row of the statement {@code primary/ages}, which describes the columns.
   */
  private record Holder(String kind, String identity, String name, long amount, long seconds) {
    static Holder of(ResultSet row) throws SQLException {
      return new Holder(
          row.getString(1), row.getString(2), row.getString(3), row.getLong(4), row.getLong(5));
    }

    Holder heldForAtLeast(long seenSeconds) {
      return new Holder(kind, identity, name, amount, Math.max(seconds, seenSeconds));
    }
  }

  /** The last reading. */
  DatabaseAges ages() {
    return ages;
  }

  /**
   * Takes a reading when one is due, on a session in auto-commit. A server that withholds its
   * statistics is served all the same.
   *
   * @throws SQLException when the session is lost
   */
  synchronized void readIfDue(Tx tx) throws SQLException {
    long nowNanos = System.nanoTime();
    if (nowNanos - nextNanos < 0) {
      return;
    }
    nextNanos = nowNanos + INTERVAL_NANOS;
    try {
      var holders = new ArrayList<>(tx.list("primary/ages", Holder::of));
      if (holders.stream().anyMatch(holder -> holder.kind.equals("archive_readable"))) {
        holders.addAll(tx.list("primary/archive_backlog", Holder::of));
      }
      ages = largest(timed(holders, nowNanos));
    } catch (SQLException e) {
      if (Primary.isLost(e)) {
        throw e;
      }
      if (!warned) {
        LOG.warn("can't read the ages of snapshots and replication slots: {}", e.getMessage());
      }
      warned = true;
      ages = DatabaseAges.NONE;
    }
  }

  private List<Holder> timed(List<Holder> holders, long nowNanos) {
    var seen = new HashMap<String, Long>();
    var timed = new ArrayList<Holder>();
    for (var holder : holders) {
      long sinceNanos = nowNanos;
      if (holder.identity != null) {
        sinceNanos = firstSeenNanos.getOrDefault(holder.identity, nowNanos);
        seen.put(holder.identity, sinceNanos);
      }
      timed.add(holder.heldForAtLeast(TimeUnit.NANOSECONDS.toSeconds(nowNanos - sinceNanos)));
    }
    firstSeenNanos = seen;
    return timed;
  }

  private static DatabaseAges largest(List<Holder> holders) {
    var oldestSnapshot = largest(holders, "snapshot", Holder::seconds);
    var fullestSlot = largest(holders, "slot", Holder::amount);
    var failedWal = largest(holders, "archive_failure", Holder::seconds);
    return new DatabaseAges(
        oldestSnapshot.seconds,
        largest(holders, "snapshot", Holder::amount).amount,
        oldestSnapshot.name,
        largest(holders, "slot", Holder::seconds).seconds,
        fullestSlot.amount,
        fullestSlot.name,
        largest(holders, "ids", Holder::amount).amount,
        Math.max(failedWal.seconds, largest(holders, "archive_backlog", Holder::seconds).seconds),
        failedWal.name);
  }

  private static Holder largest(List<Holder> holders, String kind, ToLongFunction<Holder> by) {
    return holders.stream()
        .filter(holder -> holder.kind.equals(kind))
        .max(Comparator.comparingLong(by).thenComparingLong(Holder::amount))
        .orElse(new Holder(kind, null, "", 0, 0));
  }
}
