package dev.queencell.broker.retention;

import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.UUID;

/**
 * Deletes the remaining rows of deleted tenants from the rotating child tables (slots) of messages
 * and deduplication keys, whose truncation can be weeks away. Those rows no longer identify a
 * tenant, so a round deletes the rows of all deleted partitions. A round begins after the {@link
 * Reclaimer} has deleted the partitions, and covers all tenants that were deleted before. Used by
 * the retention thread.
 */
final class DeletedTenants {
  private static final Statements SQL = Statements.beside(DeletedTenants.class);
  private static final int TENANTS_MAX = 20_000;

  /** The pause after a round is this many times as long as its steps took, up to a limit. */
  private static final int PAUSE_FACTOR = 50;

  private static final long PAUSE_NANOS_MAX = Duration.ofHours(4).toNanos();

  private final Term term;
  private final Disk disk;
  private final int batchSize;
  private final ArrayDeque<Sweep> round = new ArrayDeque<>();

  /** The deletions that the next or current round covers. */
  private List<Deletion> deletions = List.of();

  private boolean isReclaimed;
  private long workNanos;
  private long nextRoundNanos;

  private record Deletion(UUID tenant, long revision) {}

  /**
   * The stepwise deletion of dead rows from one table; {@code step} returns false after the last
   * step.
   */
  private record Sweep(String table, SqlFunction<Connection, Boolean> step) {}

  DeletedTenants(Term term, Disk disk, int batchSize) {
    this.term = term;
    this.disk = disk;
    this.batchSize = batchSize;
    this.nextRoundNanos = term.clock.nanoTime();
  }

  /**
   * Reads the pending deletions, unless some are in progress. Call it before the reclaimer runs.
   */
  void read(Connection session) throws SQLException {
    if (deletions.isEmpty()) {
      deletions = new Tx(session, SQL).list("deleted_tenants/oldest", Deletion.class, TENANTS_MAX);
      isReclaimed = false;
    }
  }

  /** Records that the reclaimer has found nothing left. */
  void reclaimed() {
    isReclaimed = true;
  }

  boolean arePending() {
    return !deletions.isEmpty();
  }

  boolean isUnderWay() {
    return !round.isEmpty();
  }

  void measure(Connection session) throws SQLException {
    disk.deletionAgeSeconds.set(new Tx(session, SQL).number("deleted_tenants/age"));
  }

  /** Stores the error that blocks the deletions, for the operator. */
  void failed(Connection session, String what, SQLException failure) throws SQLException {
    if (arePending() && !session.isClosed() && !disk.notice(failure)) {
      // Further lines of PostgreSQL's text quote a tenant's row.
      var why = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
      new Tx(session, SQL).change("deleted_tenants/failed", what + ": " + why);
    }
  }

  /**
   * Takes one step; false between two rounds. A table whose step fails is retried after the others.
   */
  boolean step(Connection session) throws SQLException {
    long beginNanos = term.clock.nanoTime();
    if (round.isEmpty()) {
      if (!isReclaimed || beginNanos - nextRoundNanos < 0) {
        return false;
      }
      begin();
    }
    var sweep = round.remove();
    try {
      if (sweep.step().apply(session)) {
        round.push(sweep);
      }
    } catch (SQLException e) {
      round.add(sweep);
      failed(session, "queen." + sweep.table(), e);
      throw e;
    }
    workNanos += term.clock.nanoTime() - beginNanos;
    if (round.isEmpty()) {
      end(session);
    }
    return isUnderWay();
  }

  private void begin() {
    workNanos = 0;
    for (var ring : Ring.values()) {
      for (short slot = ring.firstSlot; slot <= ring.lastSlot; slot++) {
        for (var parent : ring.kind.tables()) {
          var table = parent + "_" + slot;
          round.add(
              new Sweep(
                  table,
                  ring.kind == Ring.Kind.SEGMENTS
                      ? new SegmentSweep(slot, batchSize, false)::step
                      : new KeySweep(table, (_, _) -> {})::step));
        }
      }
    }
  }

  private void end(Connection session) throws SQLException {
    nextRoundNanos = term.clock.nanoTime() + Math.min(PAUSE_NANOS_MAX, PAUSE_FACTOR * workNanos);
    new Tx(session, SQL)
        .change(
            "deleted_tenants/done",
            deletions.stream().map(Deletion::tenant).toList(),
            deletions.stream().map(Deletion::revision).toList());
    deletions = List.of();
    // Further tenants may have been deleted meanwhile.
    new RetentionCalls(term).orphanedRowsRemain();
    measure(session);
  }
}
