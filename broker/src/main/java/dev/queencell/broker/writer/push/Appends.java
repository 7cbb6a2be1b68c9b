package dev.queencell.broker.writer.push;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.DedupWindow;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.dedup.DedupWindows;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.DueTimes;
import dev.queencell.broker.writer.queue.Encryption;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.StorageQuota;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Appends messages to partitions in the commit that is being built. Pushes, transactions, timers,
 * replays and SQS sends all append through this class, which encrypts the messages and looks up and
 * records their deduplication keys.
 */
public record Appends(
    WriterClock clock,
    OpenCommit commit,
    Encryption encryption,
    QueueDirectory directory,
    DedupWindows dedup,
    QueueMinutes history, // Each queue's counts by minute, for charts.
    Disk disk,
    StorageQuota quota,
    Consumer<Queue> chooseJobs) {

  public String missingKeyRefusal(Queue queue) {
    return encryption.missingKeyRefusal(queue.options());
  }

  public boolean isFull(Queue queue) {
    return !queue.size.hasCapacity(queue.options().maxSize(), clock::nanoTime);
  }

  public boolean isDiskFull(UUID tenant) {
    return disk.refuses(tenant);
  }

  /**
   * Appends a message to the open commit, at the partition's next offset, and returns its id. A
   * null {@code id} mints one; the trace id and the key of a client's transaction id may be null.
   */
  public UUID append(
      Partition partition, UUID id, PushItem item, UUID traceId, TransactionKey key) {
    var messageId = id == null ? commit.mintId(item.tag()) : id; // The tag lets a retry find it.
    var stored = encryption.stored(item, partition.queue.options());
    partition.queue.activity.noteNewWork(partition);
    appendStored(partition, messageId, stored, traceId, key);
    return messageId;
  }

  /** Appends a stored message to its own partition again, unchanged except for its delay. */
  public void requeue(Partition partition, Frames.Reader frame, int delaySeconds) {
    var item =
        new PushItem(
            partition.queue.key.name(),
            partition.name,
            frame.transactionId(),
            frame.producer(),
            frame.payload(),
            frame.id(),
            delaySeconds,
            frame.headers(),
            frame.isSqs(),
            /* tag= */ null);
    partition.queue.activity.requeued(partition);
    appendStored(partition, frame.id(), item, frame.traceId(), /* key= */ null);
  }

  private void appendStored(
      Partition partition, UUID messageId, PushItem item, UUID traceId, TransactionKey key) {
    var queue = partition.queue;
    if (item.delaySeconds() > 0) {
      if (partition.name.equals(PushItem.DEFAULT_PARTITION) && queue.delayChoosesJobs()) {
        chooseJobs.accept(queue); // In that mode the message holds up no other.
      }
      directory.delaysMessages(queue);
      new DueTimes(partition).extendLastDue(item.delaySeconds(), commit);
    }
    var segment = partition.openSegment(commit);
    boolean deduplicates = key != null && queue.options().dedupWindowSeconds() > 0;
    if (deduplicates) {
      dedup.add(partition, key, partition.nextOffset(), commit.nowMicros());
    }
    segment.add(messageId, item, traceId, deduplicates ? key : null);
    partition.appended(commit);
  }

  public void countPushed(Queue queue, int messages) {
    history.pushed(queue, messages);
  }

  /** Appends a decrypted (opened) message of another queue. If it was encrypted, it stays so. */
  public void move(Queue source, Queue target, UUID id, PushItem opened) {
    var item =
        target.options().encryptionEnabled() ? opened : encryption.stored(opened, source.options());
    append(directory.findOrCreatePartition(target, item.partition()), id, item, null, null);
    quota.countStored(target.tenant(), item.contentBytes());
    countPushed(target, 1);
  }

  /**
   * The item to append for a message that was stored encrypted and has been decrypted. The message
   * stays encrypted, also in a queue without encryption.
   */
  public PushItem keptEncrypted(UUID tenant, PushItem opened) {
    var queue = directory.queueForEncrypted(tenant, opened.queue());
    return queue.options().encryptionEnabled()
        ? opened
        : encryption.stored(opened, QueueDirectory.IMPLICIT_ENCRYPTED);
  }

  /** The key of an item's transaction id; null without one. */
  public static TransactionKey key(PushItem item) {
    return item.transactionId() == null ? null : TransactionKey.of(item.transactionId());
  }

  /** The offset of the message that has an item's transaction id; negative when none is known. */
  public long originalOffset(UUID tenant, PushItem item) {
    var partition = item.transactionId() == null ? null : deduplicating(tenant, item);
    return partition == null ? DedupWindow.ABSENT : dedup.find(partition, key(item));
  }

  /**
   * For each item the offset of its original, or {@link DedupWindow#ABSENT}, also for a null key.
   * Null when some keys must be read first; the command is resumed after the last read.
   */
  public long[] originalsUnlessReading(
      WriterCommand<?> command, List<PushItem> items, TransactionKey[] keys) {
    var offsets = new long[keys.length];
    Map<Partition, List<TransactionKey>> unread = new LinkedHashMap<>(0);
    for (int i = 0; i < keys.length; i++) {
      var partition = keys[i] == null ? null : deduplicating(command.tenant, items.get(i));
      offsets[i] = partition == null ? DedupWindow.ABSENT : dedup.find(partition, keys[i]);
      // After a miss, the later keys of that partition join its read, and so are pinned too.
      if (offsets[i] == DedupWindow.UNREAD || unread.containsKey(partition)) {
        unread.computeIfAbsent(partition, none -> new ArrayList<>()).add(keys[i]);
      }
    }
    if (unread.isEmpty()) {
      return offsets;
    }
    var left = new AtomicInteger(unread.size());
    Runnable then =
        () -> {
          if (left.decrementAndGet() == 0) {
            command.resume();
          }
        };
    unread.forEach((partition, wanted) -> dedup.load(partition, wanted, command, then));
    return null;
  }

  /** The partition of an item, if it exists and has a deduplication window. */
  private Partition deduplicating(UUID tenant, PushItem item) {
    var queue = directory.find(tenant, item.queue());
    return queue == null || queue.options().dedupWindowSeconds() <= 0
        ? null
        : queue.partitions.get(item.partition());
  }
}
