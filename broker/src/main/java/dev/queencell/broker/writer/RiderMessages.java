package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.DedupWindow;
import dev.queencell.broker.store.Rows.DeadLetterRow;
import java.util.List;
import java.util.UUID;

/**
 * Appends the messages of a {@link Rider}: fired timers, and the output of a stream's cycle. Used
 * by the writer's thread.
 */
public record RiderMessages(Writer writer, UUID tenant) {
  /** The group of the dead letters of timers that could not fire; they can not be replayed. */
  public static final String TIMER_GROUP = "__timer__";

  /** Whether deduplication knows all keys; if not, the work waits for a read. */
  public boolean areKnown(List<PushItem> items, WriterWork<?> waiter) {
    var keys = items.stream().map(RiderMessages::key).toArray(TransactionKey[]::new);
    return writer.originals(waiter, items, keys) != null;
  }

  /** The offset of the message that has the item's transaction id; negative when there is none. */
  public long originalOffset(PushItem item) {
    var partition = deduplicating(item);
    return partition == null ? DedupWindow.ABSENT : writer.dedup.find(partition, key(item));
  }

  private Partition deduplicating(PushItem item) {
    return item.transactionId() == null ? null : writer.directory.deduplicating(tenant, item);
  }

  static TransactionKey key(PushItem item) {
    return item.transactionId() == null ? null : TransactionKey.of(item.transactionId());
  }

  /** Why a queue takes no message; null when it does. */
  public String refusal(String queueName) {
    var queue = writer.directory.find(tenant, queueName);
    return queue == null ? null : writer.commit.sealing.refusal(queue.options);
  }

  /** Whether a queue takes only messages that were promised before. */
  public boolean isPaused(String queueName) {
    var queue = writer.directory.find(tenant, queueName);
    return queue != null && queue.options.paused().pushes();
  }

  /** Creates a queue with {@code encryptionEnabled}, unless it exists. */
  public void createEncrypted(String queueName) {
    writer.directory.queueForEncrypted(tenant, queueName);
  }

  /**
   * The item to append for a message that was stored encrypted and has been opened. The message
   * stays encrypted, also in a queue that does not ask for it.
   */
  public PushItem keptEncrypted(PushItem opened) {
    var queue = writer.directory.queueForEncrypted(tenant, opened.queue());
    return queue.options.encryptionEnabled()
        ? opened
        : writer.commit.sealing.stored(opened, QueueDirectory.IMPLICIT_ENCRYPTED);
  }

  /** Appends a message, also a duplicate; returns its offset. */
  public long append(PushItem item) {
    var partition = partition(item);
    long offset = partition.nextOffset;
    boolean newKey = item.transactionId() != null && originalOffset(item) < 0;
    var id = item.id() == null ? writer.commit.mint() : item.id();
    writer.append(partition, id, item, null, newKey ? key(item) : null);
    writer.history.pushed(partition.queue, 1);
    writer.commit.messagesAppended++;
    return offset;
  }

  /** Files a timer's message, which never had an offset, as a dead letter of its queue. */
  public void deadLetter(PushItem item, String cause, int failures) {
    var partition = partition(item);
    var commit = writer.commit;
    var payload = commit.sealing.moved(item.payload(), partition.queue.options);
    writer.directory.file(
        partition,
        new DeadLetterRow(
            commit.mint(),
            partition.queue.id,
            partition.id,
            TIMER_GROUP,
            -1,
            item.id(),
            item.transactionId().toBytes(),
            payload.toBytes(),
            cause,
            failures,
            commit.createdAtMicros(),
            null,
            item.producer() == null ? null : item.producer().toBytes(),
            commit.sealing.movedHeaders(item.headers(), partition.queue.options)));
    writer.history.deadLettered(partition.queue);
  }

  private Partition partition(PushItem item) {
    return writer.directory.partition(tenant, item.queue(), item.partition(), null);
  }
}
