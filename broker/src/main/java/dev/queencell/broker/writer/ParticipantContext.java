package dev.queencell.broker.writer;

import dev.queencell.broker.engine.DeadLetterCommands;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.StreamAck;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.DeliveryOptions;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Rows.DeadLetterRow;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.store.Timeline;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.intake.Appends;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.Queue;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The API through which a {@link TransactionParticipant} reads and changes its tenant's data inside
 * a transaction: key-value entries, timers, messages, and a stream processor's acknowledgement.
 * Valid only on the writer thread, during the participant's method that receives it.
 */
public final class ParticipantContext {

  /** A group without a lease counts as idle so long after its last pop or acknowledgement. */
  private static final long IDLE_MICROS = 300_000_000;

  private final WriterParts parts;
  private final WriterCommand<?> command;
  private final UUID tenant;

  /** The memory that the transaction's participants and pushes have required so far. */
  private long requiredBytes;

  ParticipantContext(WriterParts parts, WriterCommand<?> command) {
    this.command = command;
    this.tenant = command.tenant;
    this.parts = parts;
  }

  /** The time of the transaction's commit, in broker time. */
  public long nowMicros() {
    return parts.commit.nowMicros();
  }

  /** The same by the wall clock. */
  public long wallMicros() {
    return parts.commit.wallMicros();
  }

  /** How broker time relates to the wall clock. */
  public Timeline timeline() {
    return parts.commit.timeline();
  }

  public UUID mintId() {
    return parts.commit.mint();
  }

  /**
   * The entry of one of the participant's {@link TransactionParticipant#keys}, or null. Only an
   * entry of the key-value state comes with its value.
   */
  public Entry entry(EntryKey key) {
    return parts.entries.get(key);
  }

  /** Whether an entry that was read outside the writer is unchanged since. */
  public boolean isCurrent(Entry read) {
    return parts.entries.isCurrent(read);
  }

  public long entryCount(EntryKey.Kind kind) {
    return parts.entries.sum(tenant, kind).entries();
  }

  /** Creates or replaces an entry. */
  public Entry put(EntryKey key, long dueAtMicros, String attributes, byte[] value) {
    if (key.kind() == EntryKey.Kind.TIMER) {
      // Stores the default for the queue that the timer may make.
      var _ = parts.directory.defaultRetentionSeconds(tenant);
    }
    return parts.entries.put(key, dueAtMicros, attributes, value);
  }

  /** Gives an entry of the key-value state another expiry, and keeps its version. */
  public Entry prolong(Entry before, long dueAtMicros) {
    return parts.entries.prolong(before, dueAtMicros);
  }

  /** Removes the entry of a key, if it has one. */
  public void remove(EntryKey key) {
    parts.entries.remove(key);
  }

  /** A value that belongs to no queue, as it is stored: encrypted if there is a general key. */
  public byte[] stored(Slice value) {
    return parts.encryption.storedWithoutQueue(value);
  }

  /** A value of an encrypted queue, as it is stored: encrypted whenever this broker has a key. */
  public byte[] sealed(Slice value) {
    return parts.encryption.sealedIfPossible(value);
  }

  /** A stored value as its client sent it. */
  public Slice opened(Slice stored) {
    return parts.encryption.opened(stored);
  }

  /** The name of a partition's queue; null when the tenant has no such partition. */
  public String queueOf(PartitionId id) {
    var partition = parts.directory.find(tenant, id);
    return partition == null ? null : partition.queue.key.name();
  }

  /** Whether a queue exists and has {@code encryptionEnabled}. */
  public boolean isEncrypted(String queueName) {
    var queue = queue(queueName);
    return queue != null && queue.options().encryptionEnabled();
  }

  /** Why no stream can read a queue that exists; null when one can. */
  public String cycleRefusal(String queueName) {
    return DeliveryOptions.cycleRefusal(queue(queueName).options());
  }

  /** Whether the offsets of an acknowledgement's lease are known; if not, they are read first. */
  public boolean isReady(StreamAck ack) {
    return parts.streamAcks.isReady(ack, command);
  }

  /** Why an acknowledgement is rejected, as a message for the client; null when it is valid. */
  public String refusal(StreamAck ack) {
    return parts.streamAcks.refusal(tenant, ack);
  }

  /** Applies an acknowledgement that has no refusal. */
  public StreamAck.Done acknowledge(StreamAck ack) {
    return parts.streamAcks.apply(tenant, ack);
  }

  /** Whether all deduplication keys are in memory; if not, the transaction waits for a read. */
  public boolean areKnown(List<PushItem> items) {
    var keys = items.stream().map(Appends::key).toArray(TransactionKey[]::new);
    return parts.appends.originals(command, items, keys) != null;
  }

  /** The offset of the message that has the item's transaction id; negative when there is none. */
  public long originalOffset(PushItem item) {
    return parts.appends.originalOffset(tenant, item);
  }

  /** Why a queue takes no message; null when it does. */
  public String refusal(String queueName) {
    var queue = queue(queueName);
    return queue == null ? null : parts.appends.refusal(queue);
  }

  /** Whether pushes to a queue are paused; messages that were accepted earlier still enter. */
  public boolean isPaused(String queueName) {
    var queue = queue(queueName);
    return queue != null && queue.options().paused().pushes();
  }

  public boolean hasQueue(String queueName) {
    return queue(queueName) != null;
  }

  /** Whether a queue that exists has reached its {@code maxSize}. */
  public boolean isFull(String queueName) {
    return parts.appends.isFull(queue(queueName));
  }

  /** Whether the disk is too full for more of the tenant's data. */
  public boolean isDiskFull() {
    return parts.appends.isDiskFull(tenant);
  }

  /** Whether the tenant has used up its storage quota. */
  public boolean isStorageFull() {
    return parts.appends.quota().isFull(tenant);
  }

  /**
   * Fails the transaction unless the memory budget covers those of some queues, and of some items'
   * partitions, that don't exist yet. For {@link TransactionParticipant#decide}.
   */
  public void requireCapacity(List<String> queueNames, List<PushItem> items) {
    for (var name : queueNames) {
      requiredBytes += parts.growth.bytesToMake(tenant, name);
    }
    requiredBytes += parts.growth.bytesToAppend(tenant, items);
    parts.growth.requireCapacity(tenant, requiredBytes);
  }

  /** Whether an item's partition exists, or fits into the memory budget. */
  public boolean hasCapacityFor(PushItem item) {
    return parts.growth.admits(tenant, item);
  }

  /** Whether a tenant moves or has moved to another cell; background tasks skip its entries. */
  public boolean isMoving(UUID other) {
    return parts.tenants.moveRefusal(other) != null;
  }

  /**
   * The groups that have yet to complete a message of a queue that exists, by name. Once one group
   * has completed the message, idle groups are left out.
   *
   * @param appendedAtMicros a partition that is younger has only the name of the message's
   * @return null when the message waits for nobody; empty when it is stored and no group reads it
   */
  public List<String> awaitedGroups(
      String queueName, String partitionName, long offset, long appendedAtMicros) {
    var partition = queue(queueName).partitions.get(partitionName);
    if (partition == null || partition.createdAtMicros > appendedAtMicros) {
      return null;
    }
    boolean isStored = offset >= partition.firstOffset();
    boolean isCompleted = false;
    var awaited = new ArrayList<Group>();
    for (var group : partition.readers()) {
      var cursor = partition.cursor(group);
      if (cursor == null ? group.subscribes() && isStored : cursor.isPending(offset)) {
        awaited.add(group);
      } else {
        isCompleted |= cursor != null;
      }
    }
    if (isCompleted) {
      long sinceMicros = Math.max(appendedAtMicros, parts.commit.nowMicros() - IDLE_MICROS);
      awaited.removeIf(group -> !group.isActive(partition, sinceMicros));
    }
    return awaited.isEmpty() && (isCompleted || !isStored)
        ? null
        : awaited.stream().map(group -> group.name).sorted().toList();
  }

  /** Creates a queue as a push would, unless it exists. */
  public void createQueue(String queueName) {
    parts.directory.queue(tenant, queueName);
  }

  /** Creates a queue with {@code encryptionEnabled}, unless it exists. */
  public void createEncrypted(String queueName) {
    parts.directory.queueForEncrypted(tenant, queueName);
  }

  /** See {@link Appends#keptEncrypted}. */
  public PushItem keptEncrypted(PushItem opened) {
    return parts.appends.keptEncrypted(tenant, opened);
  }

  /** Appends a message, also a duplicate; returns its offset. */
  public long append(PushItem item) {
    var partition = parts.directory.partition(tenant, item, null);
    long offset = partition.nextOffset();
    boolean newKey = item.transactionId() != null && originalOffset(item) < 0;
    parts.appends.append(partition, item.id(), item, null, newKey ? Appends.key(item) : null);
    parts.appends.count(partition.queue, 1);
    return offset;
  }

  /** Files a timer's message, which never had an offset, as a dead letter of its queue. */
  public void deadLetter(PushItem item, String cause, int failures) {
    var partition = parts.directory.partition(tenant, item, null);

    var payload = parts.encryption.moved(item.payload(), partition.queue.options());
    parts.directory.file(
        partition,
        new DeadLetterRow(
            parts.commit.mint(),
            partition.queue.id,
            partition.id,
            DeadLetterCommands.TIMER_GROUP,
            -1,
            item.id(),
            item.transactionId().toBytes(),
            payload.toBytes(),
            cause,
            failures,
            parts.commit.nowMicros(),
            null,
            item.producer() == null ? null : item.producer().toBytes(),
            parts.encryption.movedHeaders(item.headers(), partition.queue.options())));
  }

  /** A queue of the tenant, or null. */
  Queue queue(String name) {
    return parts.directory.find(tenant, name);
  }
}
