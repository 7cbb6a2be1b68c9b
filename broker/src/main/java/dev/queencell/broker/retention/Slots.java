package dev.queencell.broker.retention;

import static java.util.Objects.requireNonNullElse;

import dev.queencell.broker.engine.RetentionCommands.Start;
import dev.queencell.broker.store.Ring;
import dev.queencell.broker.store.Ring.Kind;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rotates the child tables (slots) of segments (stored batches of messages) and deduplication keys:
 * it directs new rows to the next slot of their rotation ({@link Ring}) when the current slot's
 * period is over, and truncates slots without live rows. A slot of segments is truncated only when
 * each of its partitions is deleted or starts after the slot's rows. A slot of keys is truncated
 * when it is older than the longest deduplication window of its ring. Segments that outlive their
 * slot are moved to the permanent slot 0, a few at a time.
 *
 * <p>TRUNCATE also hides rows from older snapshots, and a dump takes its snapshot before its locks.
 * A dead slot therefore waits for every snapshot that may still need its rows.
 *
 * <p>Used by the retention thread.
 */
final class Slots {
  private static final Logger LOG = LoggerFactory.getLogger(Slots.class);
  private static final Statements SQL = Statements.beside(Slots.class);
  private static final long MICROS = 1_000_000L;
  private static final int SCAN_PARTITIONS_MAX = 1_000;

  /** The most scans per cycle; a slot with more partitions takes several cycles. */
  private static final int SCANS_MAX = 20;

  private static final String LOCK_NOT_AVAILABLE = "55P03";

  private final Term term;
  private final RetentionCalls writer;
  private final int batchSize;
  private final Map<Ring, Slot> open = new EnumMap<>(Ring.class);
  private final Map<Ring, List<Closed>> closed = new EnumMap<>(Ring.class);

  /**
   * A rotating child table that is in use, and the period in which it was written. {@code
   * closedAtMicros} is null while it still receives rows.
   */
  private record Slot(short number, long openedAtMicros, Long closedAtMicros) {}

  /**
   * A partition with segments in a child table (slot). {@code lastBase} is the offset of its last
   * segment there; {@code firstOffset} is the partition's first live offset, or null if it is
   * deleted.
   */
  private record SlotRows(long partitionId, long lastBase, Long firstOffset) {
    boolean isLive() {
      return firstOffset != null && lastBase >= firstOffset;
    }
  }

  /**
   * A child table (slot) that is closed to inserts and awaits its truncation. Partitions with ids
   * below {@code liveFrom} have no live rows in it.
   */
  private static final class Closed {
    final short number;
    long newestMicros;
    long liveFrom = Long.MIN_VALUE;

    /** The first transaction that had not ended when the slot was found dead; 0 before. */
    long deadSinceXid;

    Closed(short number, long newestMicros) {
      this.number = number;
      this.newestMicros = newestMicros;
    }
  }

  Slots(Term term, int batchSize) {
    this.term = term;
    this.writer = new RetentionCalls(term);
    this.batchSize = batchSize;
  }

  /** Loads which slots are in use, and passes them to the writer, which does not run yet. */
  void load(Connection connection) throws SQLException {
    for (var ring : Ring.values()) {
      load(new Tx(connection, SQL), ring);
    }
  }

  private void load(Tx tx, Ring ring) throws SQLException {
    var waiting = new ArrayList<Closed>();
    closed.put(ring, waiting);
    var table = ring.kind.table;
    for (var slot : tx.list("slots/load", Slot.class, table, ring.firstSlot, ring.lastSlot)) {
      if (slot.closedAtMicros() != null) {
        // A slot whose rotation was interrupted has no closing time, but takes no new rows.
        long newest = Math.min(slot.closedAtMicros(), term.nowMicros());
        if (newest != slot.closedAtMicros()) {
          tx.change("slots/close", newest, ring.kind.table, slot.number());
        }
        waiting.add(new Closed(slot.number(), newest));
      } else if (open.put(ring, slot) != null) {
        throw new IllegalStateException("two open slots in ring " + ring);
      }
    }
    if (!open.containsKey(ring)) {
      open(tx, ring);
    }
    short current = open.get(ring).number();
    writer.openSlot(ring, current, tx.onTables(table, current).holds("slots/used"));
  }

  private short free(Ring ring) {
    for (short number = ring.firstSlot; number <= ring.lastSlot; number++) {
      short candidate = number;
      boolean inUse =
          (open.containsKey(ring) && open.get(ring).number() == candidate)
              || closed.get(ring).stream().anyMatch(slot -> slot.number == candidate);
      if (!inUse) {
        return number;
      }
    }
    return 0;
  }

  private void open(Tx tx, Ring ring) throws SQLException {
    short number = free(ring);
    long now = term.nowMicros();
    tx.change("slots/open", ring.kind.table, number, now);
    open.put(ring, new Slot(number, now, null));
  }

  /** Truncates and rotates the slots that are due. */
  void tend(Connection connection) throws SQLException {
    var tx = new Tx(connection, SQL);
    long now = term.nowMicros();
    for (var ring : Ring.values()) {
      empty(tx, ring, now);
      if (now - open.get(ring).openedAtMicros() >= ring.periodSeconds * MICROS) {
        rotate(tx, ring);
      }
    }
  }

  private void rotate(Tx tx, Ring ring) throws SQLException {
    if (free(ring) == 0 || !writer.isSlotWritten(ring)) {
      return;
    }
    var before = open.get(ring);
    // The time of the slot's newest row is unknown until the writer has left the slot.
    var waiting = new Closed(before.number(), Long.MAX_VALUE);
    closed.get(ring).add(waiting);
    tx.change("slots/close", Long.MAX_VALUE, ring.kind.table, before.number());
    open(tx, ring);
    short next = open.get(ring).number();
    long newest = writer.turnSlot(ring, next);
    tx.change("slots/close", newest, ring.kind.table, before.number());
    waiting.newestMicros = newest;
  }

  private void empty(Tx tx, Ring ring, long now) throws SQLException {
    for (var slot : List.copyOf(closed.get(ring))) {
      long age = now - term.timeline().ageFrom(slot.newestMicros);
      boolean dead =
          ring.kind == Kind.HASHES
              ? age > ring.longestLifeSeconds() * MICROS
              : age > ring.periodSeconds * MICROS / 2 && isDead(tx, ring, slot, age);
      if (dead && !isInOlderSnapshot(tx, slot) && truncate(tx, ring, slot)) {
        closed.get(ring).remove(slot);
      }
    }
  }

  private static boolean isInOlderSnapshot(Tx tx, Closed slot) throws SQLException {
    if (slot.deadSinceXid == 0) {
      slot.deadSinceXid = tx.number("slots/next_xid");
    }
    return tx.holds("slots/older_snapshot", slot.deadSinceXid);
  }

  /** Whether a slot has no live rows. Moves the live rows of an overdue slot to slot 0. */
  private boolean isDead(Tx tx, Ring ring, Closed slot, long age) throws SQLException {
    // A moved row takes twice its space until the slot is truncated.
    boolean overdue =
        age > (ring.longestLifeSeconds() + ring.periodSeconds) * MICROS && !term.isDiskShort();
    int moved = 0;
    for (int scans = 0; scans < SCANS_MAX; scans++) {
      var found = scan(tx, slot.number, slot.liveFrom, SCAN_PARTITIONS_MAX);
      for (var partition : found) {
        if (partition.isLive()) {
          // The rows of earlier partitions stay dead, so the next scan starts here.
          slot.liveFrom = partition.partitionId();
          moved += overdue ? move(tx, slot.number, partition, batchSize - moved) : 0;
          if (!overdue || moved >= batchSize || stays(tx, slot, partition)) {
            return false;
          }
        }
      }
      if (found.size() < SCAN_PARTITIONS_MAX) {
        return true;
      }
      slot.liveFrom = found.getLast().partitionId() + 1;
    }
    return false;
  }

  private static boolean stays(Tx tx, Closed slot, SlotRows partition) throws SQLException {
    return scan(tx, slot.number, partition.partitionId(), 1).stream()
        .anyMatch(now -> now.partitionId() == partition.partitionId() && now.isLive());
  }

  /**
   * The first offsets of the next partitions with segments in a slot; {@link Long#MAX_VALUE} for a
   * deleted partition.
   */
  static List<Start> starts(Connection session, short slot, long from) throws SQLException {
    return scan(new Tx(session, SQL), slot, from, SCAN_PARTITIONS_MAX).stream()
        .map(
            one ->
                new Start(
                    one.partitionId(), requireNonNullElse(one.firstOffset(), Long.MAX_VALUE), slot))
        .toList();
  }

  /** Up to {@code max} partitions that have rows in a slot of segments, in id order. */
  private static List<SlotRows> scan(Tx tx, short slot, long from, int max) throws SQLException {
    return tx.list("slots/scan", SlotRows.class, slot, from, slot, max, slot);
  }

  /** Moves up to {@code rowsMax} live rows to slot 0; returns how many. */
  private static int move(Tx tx, short slot, SlotRows kept, int rowsMax) throws SQLException {
    return tx.change("slots/move", slot, kept.partitionId(), kept.firstOffset(), rowsMax, slot);
  }

  /** Empties a slot and frees it; false when readers hold it for too long. */
  private static boolean truncate(Tx tx, Ring ring, Closed slot) throws SQLException {
    try {
      var tables =
          ring.kind.tables().stream()
              .map(table -> "queen." + table + "_" + slot.number)
              .collect(Collectors.joining(", "));
      tx.onTables(tables).change("slots/truncate", ring.kind.table, slot.number);
      LOG.debug("emptied slot {} of ring {}", slot.number, ring);
      return true;
    } catch (SQLException e) {
      if (LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }
}
