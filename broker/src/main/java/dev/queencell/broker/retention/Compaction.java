package dev.queencell.broker.retention;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.retention.TableCompaction.Table;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.WaterMarks;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Returns disk space to the file system when the database's disk is filling up. While there is
 * enough space, expired messages stay until their child table (slot) is truncated, and deleted rows
 * leave gaps for later rows. A round of compaction deletes the dead rows of all slots, shrinks the
 * tables of tenants' data, and reports the result to {@link DiskUsage}.
 *
 * <p>Below the first free-space watermark, rounds run continually. Above it, a round begins only
 * when the free space has fallen further or an old snapshot held the last round back, so a disk
 * with stable usage costs nothing. Used by the retention thread.
 */
final class Compaction {
  private static final Statements SQL = Statements.beside(Compaction.class);
  private static final Pattern RING_SLOT = Pattern.compile("segments_([1-9]\\d*)");
  private static final long PAUSE_NANOS_MIN = 3_000_000_000L;
  private static final long PAUSE_NANOS_MAX = 300_000_000_000L;

  /** The pause between two rounds is this many times as long as the last round. */
  private static final int PAUSE_FACTOR = 4;

  /**
   * Above the first watermark, a round is due when free space falls by that mark divided by this.
   */
  private static final int FALL_DIVISOR = 4;

  private final Term term;
  private final Disk disk;
  private final Clock clock;
  private final int batchSize;

  /** The tasks of this round; each takes a bounded step, and returns false when it is done. */
  private final ArrayDeque<SqlFunction<Connection, Boolean>> round = new ArrayDeque<>();

  private long beganNanos;
  private long nextRoundNanos;

  /** The most free space since the last round began. */
  private long freeBytesMax = Long.MAX_VALUE;

  /** Whether this round reaches all rows that were dead at its start. */
  private boolean isComplete;

  Compaction(Term term, Disk disk, int batchSize) {
    this.term = term;
    this.disk = disk;
    this.clock = term.clock;
    this.batchSize = batchSize;
    this.nextRoundNanos = clock.nanoTime();
  }

  /**
   * Takes one step; false between two rounds. A table whose step fails waits for the next one.
   *
   * @param isReclaimed whether retention has caught up with the deleted queues
   */
  boolean step(Connection session, boolean isReclaimed) throws SQLException {
    if (round.isEmpty() && isDue()) {
      isComplete = isReclaimed;
      begin(session);
    }
    var task = round.poll();
    if (task != null) {
      nextRoundNanos = clock.nanoTime() + pauseNanos();
      try {
        if (task.apply(session)) {
          round.push(task);
        }
      } catch (SQLException e) {
        isComplete = false;
        throw e;
      }
    }
    return !round.isEmpty();
  }

  /** Records the free space, and returns whether a round should begin. */
  boolean isDue() {
    var level = disk.level();
    var marks = WaterMarks.of(level.sizeBytes());
    freeBytesMax = Math.max(freeBytesMax, level.freeBytes());
    boolean isFilling =
        level.freeBytes()
            < Math.min(marks.compactionBytes(), freeBytesMax - marks.firstBytes() / FALL_DIVISOR);
    return (isFilling || disk.marksPassed() > 0) && clock.nanoTime() - nextRoundNanos >= 0;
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
    freeBytesMax = disk.level().freeBytes();
    disk.usage.compactionBegins(QueueCalls.storedBytes(term));
    var tx = new Tx(session, SQL);
    long firstXid = tx.number("slots/next_xid");
    var keyBytes = new HashMap<UUID, Long>();
    var tables = new ArrayList<TableCompaction>();
    for (var table : tx.list("compaction/tables", Table.class)) {
      var slot = RING_SLOT.matcher(table.name());
      if (slot.matches()) {
        round.add(new SegmentSweep(Short.parseShort(slot.group(1)), batchSize, true)::step);
      } else if (Ring.Kind.HASHES.tables().stream().anyMatch(table.name()::startsWith)) {
        round.add(
            new KeySweep(table.name(), (tenant, bytes) -> keyBytes.merge(tenant, bytes, Long::sum))
                ::step);
      }
      tables.add(new TableCompaction(table));
      round.add(tables.getLast()::step);
    }
    round.add(last -> {
      boolean isHeldBack =
          tables.stream().anyMatch(TableCompaction::isHeldBack)
              || new Tx(last, SQL).holds("slots/older_snapshot", firstXid);
      if (tables.stream().anyMatch(TableCompaction::isWorthRepeating)) {
        // The next round is due without a further fall of the free space.
        freeBytesMax = Long.MAX_VALUE;
      }
      disk.usage.compactionEnded(keyBytes, isComplete && !isHeldBack);
      return false;
    });
  }
}
