package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.RetentionCommands.Expired;
import dev.queencell.broker.engine.RetentionCommands.Head;
import dev.queencell.broker.engine.RetentionCommands.Start;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * The calls of the retention thread to the writer. The writer decides which messages and partitions
 * are deleted; the caller reads the oldest message batches for that decision, and deletes the
 * expired rows. A command returns once its changes are durable.
 *
 * <p>A round takes some partitions from the writer and must give them back: {@link #takeDue},
 * {@link #expire}, {@link #swept}; or {@link #takeUnused}, {@link #removeUnused}. {@link #putBack}
 * ends a round that failed. Used by one thread.
 *
 * <p>Retention also frees space by truncating tables. A {@link Ring} is a set of child tables
 * (<em>slots</em>) that are written in rotation; the caller chooses the slot for new rows.
 */
public final class RetentionCalls {
  private final Term term;

  /** The partitions of the round. Only the writer's thread reads what changes in them. */
  private List<Partition> taken = List.of();

  /** Those of them whose expired rows the caller must delete before {@link #swept}. */
  private List<RetentionSchedule.Dead> dead = List.of();

  /** The partitions stay here; the caller gets only their first offsets and tables (starts). */
  private record Due(List<Partition> partitions, List<Start> starts) {
    static Due of(List<Partition> partitions) {
      return new Due(partitions, partitions.stream().map(RetentionSchedule::start).toList());
    }
  }

  private record Decided(List<RetentionSchedule.Dead> dead, int segments, long nanos) {}

  public RetentionCalls(Term term) {
    this.term = term;
  }

  /** Whether some partition may be due by a time. Does not wait for the writer. */
  public boolean isDueBy(long micros) {
    return term.parts.retention.nextMicros() <= micros;
  }

  /** Whether the writer has announced more due partitions since the last call; clears that. */
  public boolean takeMoreFollow() {
    return term.parts.retention.moreFollow.getAndSet(false);
  }

  /** Begins a round with partitions that have a segment old enough to go. */
  public List<Start> takeDue(int partitionsMax) {
    var due = term.call(null, writer -> Due.of(writer.retention.take(partitionsMax)));
    taken = due.partitions();
    return due.starts();
  }

  /** Moves first offsets past expired segments, given each partition's oldest ones (heads). */
  public Expired expire(Map<Long, List<Head>> heads) {
    var partitions = taken;
    var decided =
        term.call(
            null,
            writer -> {
              long beginNanos = term.clock.nanoTime();
              int segments = segmentCount(partitions);
              var found = writer.retention.expire(partitions, heads);
              segments -= segmentCount(partitions);
              return new Decided(found, segments, term.clock.nanoTime() - beginNanos);
            });
    dead = decided.dead();
    var starts = dead.stream().map(RetentionSchedule.Dead::start).toList();
    return new Expired(starts, decided.segments(), decided.nanos());
  }

  private static int segmentCount(List<Partition> partitions) {
    return partitions.stream().mapToInt(Partition::segmentCount).sum();
  }

  /** Ends the round: the expired rows have been deleted. */
  public void swept() {
    var deleted = dead;
    endRound();
    WriterCalls.joined(term.tell(null, writer -> writer.retention.swept(deleted)));
  }

  /** Begins a round with partitions that have long been empty; returns their numbers. */
  public long[] takeUnused(int partitionsMax) {
    taken = new ArrayList<>();
    term.parts.retention.unused.drainTo(taken, partitionsMax);
    return taken.stream().mapToLong(partition -> partition.id).toArray();
  }

  /**
   * Ends the round: removes its partitions that are still unused, and returns how many. Those in
   * {@code stillNeeded} have dead letters or a stream processor's state, and stay.
   */
  public int removeUnused(Set<Long> stillNeeded) {
    var partitions = endRound();
    return term.call(null, writer -> writer.retention.removeUnused(partitions, stillNeeded));
  }

  /** Ends a round whose reads or deletions failed; its partitions become due again. */
  public void putBack() {
    var partitions = endRound();
    WriterCalls.joined(
        term.tell(null, writer -> partitions.forEach(writer.retention::rescheduleIfInMemory)));
  }

  private List<Partition> endRound() {
    var partitions = taken;
    taken = List.of();
    dead = List.of();
    return partitions;
  }

  public boolean hasOrphanedRows() {
    return term.queues.hasOrphanedRows.get();
  }

  /** The same, and forgets it until the next deletion or {@link #orphanedRowsRemain}. */
  public boolean takeOrphanedRows() {
    return term.queues.hasOrphanedRows.getAndSet(false);
  }

  public void orphanedRowsRemain() {
    term.queues.hasOrphanedRows.set(true);
  }

  /** Removes the stream state of deleted partitions, unless it has changed since it was read. */
  public void removeEntries(List<Entry> read) {
    WriterCalls.joined(TransactionCalls.start(term, null, TransactionParticipant.removing(read)));
  }

  public void tracesDeleted(UUID tenant, long bytes) {
    term.tenants.addTraceBytes(tenant, -bytes);
  }

  /** Sets a ring's slot before the writer starts; {@code hasRows} if an earlier term wrote it. */
  public void openSlot(Ring ring, short slot, boolean hasRows) {
    term.parts.slots.moveOn(ring, slot);
    if (hasRows) {
      // Asking for the slot marks it as written.
      term.parts.slots.slot(ring);
    }
  }

  public boolean isSlotWritten(Ring ring) {
    return term.call(null, writer -> writer.slots.isCurrentSlotWritten(ring));
  }

  /** Sends a ring's new rows to another slot; returns a time that no row of the former exceeds. */
  public long turnSlot(Ring ring, short next) {
    return term.call(
        null,
        writer -> {
          writer.slots.moveOn(ring, next);
          return writer.commit.nowMicros();
        });
  }
}
