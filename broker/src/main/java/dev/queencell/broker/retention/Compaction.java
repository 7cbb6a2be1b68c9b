package dev.queencell.broker.retention;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.retention.TableCompaction.Table;
import dev.queencell.broker.store.SqlFunction;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.regex.Pattern;

/**
 * Gives space back to a disk that is nearly full. With room, dead segments wait for their slot's
 * end, and deleted rows leave gaps for later rows. A round deletes the dead segments of all slots,
 * and then shrinks the tables of tenants' data. Used by retention's thread.
 */
final class Compaction {
  private static final Statements SQL = Statements.beside(Compaction.class);
  private static final Pattern RING_SLOT = Pattern.compile("segments_([1-9]\\d*)");
  private static final long PAUSE_NANOS_MIN = 3_000_000_000L;
  private static final long PAUSE_NANOS_MAX = 300_000_000_000L;

  /** The pause between two rounds is so many times as long as the last round. */
  private static final int PAUSE_FACTOR = 4;

  private final Clock clock;
  private final int batchSize;

  /** The tasks of this round; each takes a bounded step, and returns false when it is done. */
  private final ArrayDeque<SqlFunction<Connection, Boolean>> round = new ArrayDeque<>();

  private long beganNanos;
  private long nextRoundNanos;

  Compaction(Clock clock, int batchSize) {
    this.clock = clock;
    this.batchSize = batchSize;
    this.nextRoundNanos = clock.nanoTime();
  }

  /** Takes one step; false between two rounds. A table whose step fails waits for the next one. */
  boolean step(Connection session) throws SQLException {
    if (round.isEmpty() && clock.nanoTime() - nextRoundNanos >= 0) {
      begin(session);
    }
    var task = round.poll();
    if (task != null) {
      nextRoundNanos = clock.nanoTime() + pauseNanos();
      if (task.apply(session)) {
        round.push(task);
      }
    }
    return !round.isEmpty();
  }

  /** Whether a round has begun and not ended. */
  boolean isUnderWay() {
    return !round.isEmpty();
  }

  private long pauseNanos() {
    long pause = PAUSE_FACTOR * (clock.nanoTime() - beganNanos);
    return Math.clamp(pause, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
  }

  private void begin(Connection session) throws SQLException {
    beganNanos = clock.nanoTime();
    for (var table : new Tx(session, SQL).list("compaction/tables", Table.class)) {
      var slot = RING_SLOT.matcher(table.name());
      if (slot.matches()) {
        round.add(new Sweep(Short.parseShort(slot.group(1)))::step);
      }
      round.add(new TableCompaction(table)::step);
    }
  }

  /** Deletes the dead segments of a ring's slot. */
  private final class Sweep {
    private final short slot;
    private long fromPartition = Long.MIN_VALUE;

    Sweep(short slot) {
      this.slot = slot;
    }

    /** Takes the next step; false when nothing is left to do. */
    boolean step(Connection session) throws SQLException {
      var starts = Slots.starts(session, slot, fromPartition);
      if (!starts.isEmpty()
          && new RetentionStore(session).sweep(slot, starts, batchSize) < batchSize) {
        fromPartition = starts.getLast().partitionId() + 1;
      }
      return !starts.isEmpty();
    }
  }
}
