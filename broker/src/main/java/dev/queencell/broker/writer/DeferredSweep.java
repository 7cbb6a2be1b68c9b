package dev.queencell.broker.writer;

import dev.queencell.broker.store.Rows.OpenRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * One commit's part of a seek or a purge among the {@link DeferredMessages} of a cursor, which may
 * be millions. The steps go from the highest offset down, and come before the cursor's own move. A
 * crash between two steps leaves a part of the seek, and loses no message that the seek keeps.
 */
final class DeferredSweep extends WriterWork<DeferredSweep.Swept> {
  /** For so long after a step its group defers nothing, which would undo a seek back. */
  private static final long REST_MICROS = 5 * MessageCursor.MICROS;

  private final Target target;
  private final Seek seek;
  private final long below;
  private Swept swept;

  /** A cursor, and the offset behind which it will start. */
  private record Target(String queue, String group, long partitionId, long committed) {}

  /**
   * What a step has done.
   *
   * @param below the offset below which the next step looks; 0 for no further step
   * @param copies the completed messages that no segment held
   */
  record Swept(long below, long copies) {}

  private DeferredSweep(UUID tenant, Target target, Seek seek, long below) {
    super(tenant);
    this.target = target;
    this.seek = seek;
    this.below = below;
  }

  /**
   * Sweeps the cursors of a queue, on the caller's thread.
   *
   * @param group null for all
   * @param committed gives the offset behind which a partition's cursors will start; null to leave
   *     the partition out
   * @return the messages that are gone by this, since only their copies were stored
   */
  static long run(
      WriterCalls calls,
      UUID tenant,
      String queue,
      String group,
      Function<Partition, Long> committed,
      Seek seek) {
    var targets = calls.onQueue(tenant, queue, found -> targets(found, group, committed));
    var copies = new HashMap<Long, Long>();
    for (var target : targets.orElse(List.of())) {
      long ofCursor = 0;
      for (long below = Long.MAX_VALUE; below > 0; ) {
        long from = below;
        var step =
            WriterCalls.joined(
                calls.start(
                    tenant, term -> term.start(new DeferredSweep(tenant, target, seek, from))));
        below = step.below;
        ofCursor += step.copies;
      }
      copies.merge(target.partitionId, ofCursor, Math::max);
    }
    return copies.values().stream().mapToLong(Long::longValue).sum();
  }

  private static List<Target> targets(
      Queue queue, String group, Function<Partition, Long> committed) {
    var targets = new ArrayList<Target>();
    if (queue.copyBytes == 0) {
      return targets;
    }
    for (var partition : queue.partitions.values()) {
      var place = committed.apply(partition);
      for (var cursor : partition.cursors()) {
        if (place != null
            && (group == null || group.equals(cursor.group.name))
            && cursor instanceof MessageCursor messages
            && messages.deferredCount() > 0) {
          targets.add(new Target(queue.key.name(), cursor.group.name, partition.id, place));
        }
      }
    }
    return targets;
  }

  @Override
  void process(Writer writer) {
    if (swept != null) {
      finish(writer, swept);
      return;
    }
    var queue = writer.directory.find(tenant, target.queue);
    var group = queue == null ? null : queue.groups.get(target.group);
    var partition = group == null ? null : queue.partitionsById.get(target.partitionId);
    if (partition == null
        || !(partition.cursor(group) instanceof MessageCursor cursor)
        || cursor.deferredCount() == 0) {
      finish(writer, new Swept(0, 0));
      return;
    }
    var deferred = cursor.deferred();
    long place = Math.max(target.committed, partition.firstOffset - 1);
    long end = deferred.countBelow(below);
    long first = seek.back() ? Math.min(end, deferred.countBelow(place + 1)) : 0;
    long from = Math.max(first, end - MessageTimeouts.COMMIT_MESSAGES_MAX);
    var offsets = deferred.offsetsAt(from, end);
    if (seek.back()) {
      group.defersFromMicros = writer.delivery.nowMicros() + REST_MICROS;
    }
    writer.hold(this);
    deferred.readAt(
        offsets,
        rows -> {
          long copies = rows.isEmpty() ? 0 : sweep(writer, cursor, rows);
          swept = new Swept(from == first ? 0 : offsets.getFirst(), copies);
          writer.resume(this);
        });
  }

  private long sweep(Writer writer, MessageCursor cursor, List<OpenRow> rows) {
    long firstOffset = cursor.partition.firstOffset;
    long place = Math.max(target.committed, firstOffset - 1);
    boolean skips = place >= cursor.nextWanted();
    long copies = 0;
    long repeatsFrom = Long.MAX_VALUE;
    for (var row : rows) {
      boolean scheduled = row.deliveries() == 0 && row.dueAtMicros() >= seek.sinceMicros();
      if (row.offset() > place || !seek.keeps(scheduled, skips)) {
        cursor.deferred().close(row);
        copies += row.offset() < firstOffset ? 1 : 0;
        repeatsFrom = row.offset() > place ? Math.min(repeatsFrom, row.offset()) : repeatsFrom;
      }
    }
    if (repeatsFrom != Long.MAX_VALUE) {
      // Without this, a message whose row is gone would count as completed.
      writer.delivery.move(cursor, repeatsFrom - 1, new Seek(Long.MAX_VALUE, true));
    }
    cursor.settle();
    return copies;
  }

  @Override
  public void fail() {
    future.completeExceptionally(
        new IllegalStateException("the database has refused the commit of a seek or a purge"));
  }
}
