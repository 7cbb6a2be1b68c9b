package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.Seek;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * One step of deleting the deferred messages that a seek or purge ends, for one cursor. A group may
 * have millions of delayed jobs that exist only as rows, which is too many for the commit that
 * moves the cursor. So {@code Seeks.sweepDeferred} first runs these steps, each in its own commit,
 * from the highest offset down. A crash between two steps leaves the seek partly applied, and loses
 * no message that the seek keeps. {@link #process} runs again after each read.
 *
 * <p>A seek by time must also read the offloaded redeliveries whose segments are gone: only their
 * rows tell whether they were written since that time, and so come again as if never delivered. The
 * first step does that. An extra step with {@code below} = 0 repeats it after the cursor's move,
 * for the messages that were offloaded meanwhile.
 */
public final class DeferredSweep extends WriterCommand<DeferredSweep.Swept> {
  /**
   * How long the group defers nothing after a step that may move its cursor back, or the look-ahead
   * would defer the swept jobs again. If the next step is late, the next move closes those rows.
   */
  private static final long REST_MICROS = 5 * MessageCursor.MICROS;

  private final SweptCursor subject;
  private final Seek seek;

  private final long below; // This step looks below this offset; Long.MAX_VALUE in the first.

  private boolean hasSoughtRedeliveries;
  private Swept swept; // The result, once the step's read has ended.

  /** A cursor to sweep; after the seek, it will deliver from {@code committed} + 1. */
  public record SweptCursor(String group, PartitionId partitionId, long committed) {}

  /**
   * A step's result: the next step's {@code below}, or 0 if the cursor is done, and how many of the
   * deleted messages had no segment and existed only as {@code copies}, which a purge counts.
   */
  public record Swept(long below, long copies) {}

  public DeferredSweep(UUID tenant, SweptCursor subject, Seek seek, long below) {
    super(tenant, CommandKind.MAINT);
    this.subject = subject;
    this.seek = seek;
    this.below = below;
  }

  /**
   * The cursors of a queue whose deferred messages need a sweep, or that have offloaded
   * redeliveries without a segment.
   *
   * @param group null for all
   * @param committed gives the offset behind which a partition's cursors start; null to omit it
   * @param seek null after the move, when only offloaded redeliveries are left to sweep
   */
  public static List<SweptCursor> cursorsToSweep(
      Queue queue, String group, Function<Partition, Long> committed, Seek seek) {
    var toSweep = new ArrayList<SweptCursor>();
    if (queue.copyBytes() == 0) {
      return toSweep; // All messages that need a sweep have copies.
    }
    boolean sweepsRedeliveries = seek == null || seek.isByTime();
    for (var partition : queue.partitions.values()) {
      var place = committed.apply(partition);
      for (var cursor : partition.cursors()) {
        if (place != null
            && (group == null || group.equals(cursor.group.name))
            && cursor instanceof MessageCursor messages
            && ((seek != null && messages.offloaded().needsSweep(place, seek))
                || (sweepsRedeliveries
                    && messages.redeliveries.firstFrom(0) < partition.firstOffset()))) {
          toSweep.add(
              new SweptCursor(cursor.group.name, new PartitionId(queue.id, partition.id), place));
        }
      }
    }
    return toSweep;
  }

  @Override
  public void namePartitions(PartitionNames names) {
    names.add(subject.partitionId);
  }

  public void process(QueueDirectory directory, Cursors cursors) {
    if (swept != null) {
      finish(swept);
      return;
    }
    var partition = directory.find(tenant, subject.partitionId);
    if (partition == null || !(partition.cursor(subject.group) instanceof MessageCursor cursor)) {
      finish(new Swept(0, 0));
    } else if (!hasSoughtRedeliveries
        && (below == Long.MAX_VALUE || below == 0)
        && seek.isByTime()
        && cursor.redeliveries.count > 0) {
      hasSoughtRedeliveries = true;
      cursor.redeliveries().seekCopies(seek, /* from= */ 0, this::resume);
    } else if (below == 0 || cursor.deferred.count == 0) {
      finish(new Swept(0, 0));
    } else {
      read(cursors, cursor);
    }
  }

  private void read(Cursors cursors, MessageCursor cursor) {
    var partition = cursor.partition;
    var deferred = cursor.deferred();
    long place = Math.max(subject.committed, partition.firstOffset() - 1);
    // Indexes into the sorted deferred offsets. A seek back keeps those up to the new position.
    long end = deferred.countBelow(below);
    long first = seek.back() ? Math.min(end, deferred.countBelow(place + 1)) : 0;
    long from = Math.max(first, end - OpenCommit.OPEN_MESSAGES_MAX);
    var offsets = deferred.offsetsAt(from, end);
    if (seek.back() || deferred.countBelow(place + 1) < end) { // sweep() may move the cursor back.
      cursor.group.pauseDeferralsUntil(cursor.nowMicros() + REST_MICROS);
    }
    deferred.readAt(
        offsets,
        rows -> {
          long copies = rows.isEmpty() ? 0 : sweep(cursors, cursor, rows);
          swept = new Swept(from == first ? 0 : offsets.getFirst(), copies);
          resume();
        });
  }

  /** Closes the rows that the seek ends; returns how many of them had no segment. */
  private long sweep(Cursors cursors, MessageCursor cursor, List<OpenRow> rows) {
    long firstOffset = cursor.partition.firstOffset();
    long place = Math.max(subject.committed, firstOffset - 1);
    boolean skipsNew = place >= cursor.nextWanted();
    long copies = 0;
    long repeatsFrom = Long.MAX_VALUE;
    for (var row : rows) {
      if (seek.ends(row, place + 1, skipsNew)) {
        cursor.deferred().close(row);
        copies += row.offset() < firstOffset ? 1 : 0;
        repeatsFrom = row.offset() > place ? Math.min(repeatsFrom, row.offset()) : repeatsFrom;
      }
    }
    if (repeatsFrom != Long.MAX_VALUE) {
      // A passed message without a row counts as completed. These must come again, so the cursor
      // moves before them in the same commit. This Seek closes only the open messages after it.
      cursors.move(cursor, repeatsFrom - 1, new Seek(Long.MAX_VALUE, /* back= */ true));
    }
    cursor.settle();
    return copies;
  }
}
