package dev.queencell.broker.writer.sqs;

import dev.queencell.broker.engine.DelayPartitions;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.SqsCommands.Counts;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueTotals;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Counts the visible, in-flight and delayed messages of an SQS queue from its offsets, on the
 * writer thread. Each partition is taken to have one delay, so its delayed messages are its newest.
 * Where they begin is searched on the caller's thread, and only in partitions that hold both due
 * and delayed messages.
 */
public final class SqsCounts {
  /** The most partitions searched; in the others all undelivered messages count as delayed. */
  private static final int SEARCHES_MAX = 64;

  private static final long MICROS_PER_SECOND = 1_000_000;
  private static final Pattern DELAY_PARTITION =
      Pattern.compile(DelayPartitions.PREFIX + "([0-9]{1,3})");

  /** The partitions that the writer has visited: all that the queue has in memory. */
  public final int partitions;

  private final List<Tail> tails = new ArrayList<>();
  private long waiting; // Not completed and not in flight; includes the delayed ones.
  private long inFlight;
  private long delayed;

  /** A partition's range of offsets, in which messages since {@code sinceMicros} are delayed. */
  private record Tail(SegmentReader.Source source, long from, long to, long sinceMicros) {}

  /** Takes the counts that memory has; the queue is null if it is gone. */
  public SqsCounts(Queue queue, long nowMicros) {
    partitions = queue == null ? 0 : queue.partitions.size();
    if (queue == null) {
      return;
    }
    waiting = new QueueTotals(queue).depth(queue.groups.get(PopRequest.QUEUE_MODE));
    for (var partition : queue.partitions.values()) {
      var cursor = partition.cursor(PopRequest.QUEUE_MODE);
      long from = partition.firstOffset();
      if (cursor != null) {
        from = Math.max(from, cursor.nextWanted());
        inFlight += cursor.leasedCount();
        waiting -= cursor.leasedCount();
      }
      long delayMicros = delayMicros(partition);
      if (delayMicros > 0 && from < partition.nextOffset()) {
        addDelayed(partition, from, nowMicros - delayMicros);
      }
    }
  }

  private static long delayMicros(Partition partition) {
    long ofQueue = Visibility.delayMicros(partition.queue.options());
    if (partition.queue.isFifo()) {
      return ofQueue;
    }
    var named = DELAY_PARTITION.matcher(partition.name);
    return Math.max(
        ofQueue, named.matches() ? Long.parseLong(named.group(1)) * MICROS_PER_SECOND : 0);
  }

  private void addDelayed(Partition partition, long from, long sinceMicros) {
    long sealedEnd = Math.max(from, partition.sealedEnd());
    delayed += partition.nextOffset() - sealedEnd; // Those are brand new, so they are delayed.
    boolean areAllStoredDue = partition.newestAtMicros() < sinceMicros;
    if (areAllStoredDue) {
      return;
    }
    if (partition.oldestAtMicros() >= sinceMicros || tails.size() == SEARCHES_MAX) {
      delayed += sealedEnd - from;
    } else {
      tails.add(new Tail(partition.segmentSource(), from, sealedEnd, sinceMicros));
    }
  }

  /** Returns the counts; on the caller's thread, where {@code read} runs each search and blocks. */
  public Counts finish(Function<SqlFunction<SegmentReader, Long>, Long> read) {
    long allDelayed = delayed;
    for (var tail : tails) {
      long firstDelayed =
          read.apply(rows -> rows.firstSince(tail.source, tail.from, tail.to, tail.sinceMicros));
      allDelayed += tail.to - firstDelayed;
    }
    return new Counts(waiting - allDelayed, inFlight, allDelayed);
  }
}
