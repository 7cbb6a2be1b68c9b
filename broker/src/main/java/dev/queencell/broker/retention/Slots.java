package dev.queencell.broker.retention;

import static java.util.Objects.requireNonNullElse;

import dev.queencell.broker.engine.RetentionCommands.Start;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Ring.Kind;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rotates the child tables (slots) of segments (stored batches of messages) and deduplication keys:
 * it directs new rows to the next slot of their rotation ({@link Ring}) when the current slot's
 * period is over, and truncates slots without live rows. A slot of segments is truncated only when
 * each of its partitions is deleted or starts after the slot's rows. A slot of keys is truncated
 * when it is older than the longest deduplication window of its ring. Segments that outlive their
 * slot are moved to the permanent slot 0, so that one tenant's backlog does not stop the ring.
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

  /** After a start, retention has this long to expire what came due meanwhile; none of it moves. */
  private static final long CATCH_UP_NANOS = 60_000_000_000L;

  private static final String LOCK_NOT_AVAILABLE = "55P03";

  private final Term term;
  private final RetentionCalls writer;
  private final int batchSize;
  private final long startNanos;
  private final Map<Ring, Slot> open = new EnumMap<>(Ring.class);
  private final Map<Ring, List<Closed>> closed = new EnumMap<>(Ring.class);

  /** The closed slots that may be ready for truncation. They take turns at {@link #step}. */
  private final SequencedSet<Closed> due = new LinkedHashSet<>();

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

    Start start() {
      return new Start(partitionId, requireNonNullElse(firstOffset, Long.MAX_VALUE), SlotRange.ALL);
    }
  }

  /**
   * A child table (slot) that is closed to inserts and awaits its truncation. Partitions with ids
   * below {@code liveFrom} have no live rows in it.
   */
  private static final class Closed {
    final Ring ring;
    final short number;
    long newestMicros;
    long liveFrom = Long.MIN_VALUE;

    /** The first transaction that had not ended when the slot was found dead; 0 before. */
    long deadSinceXid;

    Closed(Ring ring, short number, long newestMicros) {
      this.ring = ring;
      this.number = number;
      this.newestMicros = newestMicros;
    }
  }

  Slots(Term term, int batchSize) {
    this.term = term;
    this.writer = new RetentionCalls(term);
    this.batchSize = batchSize;
    this.startNanos = term.clock.nanoTime();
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
        waiting.add(new Closed(ring, slot.number(), newest));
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

  /** Rotates the slots whose period is over, and finds those that {@link #step} should look at. */
  void tend(Connection connection) throws SQLException {
    var tx = new Tx(connection, SQL);
    long now = term.nowMicros();
    for (var ring : Ring.values()) {
      long leastSeconds =
          ring.kind == Kind.HASHES ? ring.longestLifeSeconds() : ring.periodSeconds / 2;
      closed.get(ring).stream().filter(slot -> isOlder(slot, leastSeconds)).forEach(due::add);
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
    var waiting = new Closed(ring, before.number(), Long.MAX_VALUE);
    closed.get(ring).add(waiting);
    tx.change("slots/close", Long.MAX_VALUE, ring.kind.table, before.number());
    open(tx, ring);
    short next = open.get(ring).number();
    long newest = writer.turnSlot(ring, next);
    tx.change("slots/close", newest, ring.kind.table, before.number());
    waiting.newestMicros = newest;
  }

  /** Takes a bounded step towards the truncation of a slot; false when none is left to take. */
  boolean step(Connection session) throws SQLException {
    if (isUnderWay()) {
      var slot = due.removeFirst();
      if (slot.ring.kind == Kind.HASHES) {
        release(session, slot);
      } else if (clear(session, slot)) {
        due.add(slot);
      }
    }
    return isUnderWay();
  }

  boolean isUnderWay() {
    return !due.isEmpty();
  }

  private boolean isOlder(Closed slot, long seconds) {
    return term.nowMicros() - term.timeline().ageFrom(slot.newestMicros) > seconds * MICROS;
  }

  /**
   * Looks at the next partitions in a slot of segments, and releases it after the last. Returns
   * false when the slot is done with, or must wait for its live rows to expire.
   */
  private boolean clear(Connection session, Closed slot) throws SQLException {
    var found = scan(session, slot.number, slot.liveFrom);
    var live = found.stream().filter(SlotRows::isLive).map(SlotRows::start).toList();
    if (live.isEmpty()) {
      if (found.size() < SCAN_PARTITIONS_MAX) {
        release(session, slot);
        return false;
      }
      slot.liveFrom = found.getLast().partitionId() + 1;
      return true;
    }
    // The rows of earlier partitions stay dead, so the next scan starts here.
    slot.liveFrom = live.getFirst().partitionId();
    // The ring needs the slot in half a period. A moved row takes twice its space until then.
    boolean moves =
        isOlder(slot, slot.ring.longestLifeSeconds() + slot.ring.periodSeconds / 2)
            && term.clock.nanoTime() - startNanos > CATCH_UP_NANOS
            && !term.isDiskShort();
    if (moves) {
      new RetentionStore(session).move(slot.number, live, batchSize);
    }
    return moves;
  }

  /** Truncates a slot without live rows, unless somebody may still read it. */
  private void release(Connection session, Closed slot) throws SQLException {
    var tx = new Tx(session, SQL);
    if (!isInOlderSnapshot(tx, slot) && truncate(tx, slot)) {
      closed.get(slot.ring).remove(slot);
    }
  }

  private static boolean isInOlderSnapshot(Tx tx, Closed slot) throws SQLException {
    if (slot.deadSinceXid == 0) {
      slot.deadSinceXid = tx.number("slots/next_xid");
    }
    return tx.holds("slots/older_snapshot", slot.deadSinceXid);
  }

  /**
   * The first offsets of the next partitions with segments in a slot; {@link Long#MAX_VALUE} for a
   * deleted partition.
   */
  static List<Start> starts(Connection session, short slot, long from) throws SQLException {
    return scan(session, slot, from).stream().map(SlotRows::start).toList();
  }

  /** The next partitions that have rows in a slot of segments, in id order. */
  private static List<SlotRows> scan(Connection session, short slot, long from)
      throws SQLException {
    return new Tx(session, SQL)
        .list("slots/scan", SlotRows.class, slot, from, slot, SCAN_PARTITIONS_MAX, slot);
  }

  /** Empties a slot and frees it; false when readers hold it for too long. */
  private static boolean truncate(Tx tx, Closed slot) throws SQLException {
    var ring = slot.ring;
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
