package dev.queencell.broker.writer.transaction;

import dev.queencell.broker.engine.DeadLetterCommands;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.StreamAck;
import dev.queencell.broker.engine.StreamClaim;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.DeliveryOptions;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.queue.Encryption;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.span.AckByCount;
import dev.queencell.broker.writer.span.StreamClaims;
import dev.queencell.broker.writer.tenant.Tenants;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The API through which a {@link TransactionParticipant} (a batch of key-value or timer changes, a
 * timer that fires, a stream's cycle) uses its tenant's data on the writer thread. It is valid only
 * during the participant's method that receives it. Changes in memory can't be undone, so only the
 * participant's {@code apply} may call methods that change something, after all checks have passed.
 */
public final class ParticipantContext {
  /** A group without a lease counts as idle so long after its last pop or acknowledgement. */
  private static final long IDLE_MICROS = 300_000_000;

  private final OpenCommit commit;
  private final QueueDirectory directory;
  private final Tenants tenants;
  private final GrowthLimits growth;
  private final Encryption encryption;
  private final Entries entries;
  private final Appends appends;
  private final AckByCount streamAcks;
  private final StreamClaims claims;
  private final WriterCommand<?> command;
  private final UUID tenant;

  /** The memory that the transaction's participants and pushes have required so far. */
  private long requiredBytes;

  public ParticipantContext(
      OpenCommit commit,
      QueueDirectory directory,
      Tenants tenants,
      GrowthLimits growth,
      Encryption encryption,
      Entries entries,
      Appends appends,
      AckByCount streamAcks,
      StreamClaims claims,
      WriterCommand<?> command) {
    this.commit = commit;
    this.directory = directory;
    this.tenants = tenants;
    this.growth = growth;
    this.encryption = encryption;
    this.entries = entries;
    this.appends = appends;
    this.streamAcks = streamAcks;
    this.claims = claims;
    this.command = command;
    this.tenant = command.tenant;
  }

  public long nowMicros() {
    return commit.nowMicros();
  }

  public long wallMicros() {
    return commit.wallMicros();
  }

  public Timeline timeline() {
    return commit.timeline();
  }

  public UUID mintId() {
    return commit.mintId();
  }

  /**
   * The entry of a key in the participant's {@code keys()}, or null. A key-value pair comes with
   * its value; other entries, such as timers, come without it.
   */
  public Entry entry(EntryKey key) {
    return entries.get(key);
  }

  public boolean isCurrent(Entry read) {
    return entries.isCurrent(read);
  }

  public long entryCount(EntryKey.Kind kind) {
    return entries.sum(tenant, kind).entries();
  }

  public Entry put(EntryKey key, long dueAtMicros, String attributes, byte[] value) {
    if (key.kind() == EntryKey.Kind.TIMER) {
      // Called for its effect: it stores the plan's limits, for a queue that the timer may make.
      var _ = directory.defaultRetentionSeconds(tenant);
    }
    return entries.put(key, dueAtMicros, attributes, value);
  }

  public Entry prolong(Entry before, long dueAtMicros) {
    return entries.prolong(before, dueAtMicros);
  }

  public void remove(EntryKey key) {
    entries.remove(key);
  }

  /** A value of no queue, as it is stored: encrypted if the broker has a key for general use. */
  public byte[] stored(Slice value) {
    return (encryption.cipher().hasGeneralKey() ? encryption.encrypted(value) : value).toBytes();
  }

  /** A value of an encrypted queue, as it is stored: encrypted whenever this broker has a key. */
  public byte[] sealed(Slice value) {
    return (encryption.cipher().loaded() ? encryption.encrypted(value) : value).toBytes();
  }

  public Slice opened(Slice stored) {
    return encryption.decrypted(stored);
  }

  /** The name of a partition's queue; null when the tenant has no such partition. */
  public String queueOf(PartitionId id) {
    var partition = directory.find(tenant, id);
    return partition == null ? null : partition.queue.key.name();
  }

  public boolean isEncrypted(String queueName) {
    var queue = queue(queueName);
    return queue != null && queue.options().encryptionEnabled();
  }

  /** Why an item's queue refuses its delay; null when it does not, or is yet to be made. */
  String delayRefusal(PushItem item) {
    var queue = directory.findPopped(tenant, item.queue());
    return queue == null ? null : queue.delayRefusal(item);
  }

  /** Why no stream can read a queue that exists, in the group of its ack if any; else null. */
  public String cycleRefusal(String queueName, StreamAck ack) {
    var queue = queue(queueName);
    return DeliveryOptions.cycleRefusal(
        ack == null ? queue.options() : queue.optionsOf(ack.group()));
  }

  /** Whether the offsets of an acknowledgement's lease are known; if not, the command waits. */
  public boolean isReady(StreamAck ack) {
    return streamAcks.isReady(ack, command);
  }

  /** Why an acknowledgement is rejected, as a message for the client; null when it is valid. */
  public String refusal(StreamAck ack) {
    return streamAcks.refusal(tenant, ack);
  }

  public StreamAck.Done acknowledge(StreamAck ack) {
    return streamAcks.apply(tenant, ack);
  }

  public boolean releasesClaim(StreamAck ack) {
    return streamAcks.releasesClaim(tenant, ack);
  }

  /** Why a group can't claim partitions of a queue; null if it can, or the queue is missing. */
  public String claimRefusal(String queueName, String group) {
    var queue = queue(queueName);
    return queue == null ? null : DeliveryOptions.cycleRefusal(queue.optionsOf(group));
  }

  public List<StreamClaim.Outcome> claim(StreamClaim claim) {
    return claims.claim(tenant, claim);
  }

  /** Whether all deduplication keys are in memory; if not, the transaction waits for a read. */
  public boolean areKnown(List<PushItem> items) {
    var keys = items.stream().map(Appends::key).toArray(TransactionKey[]::new);
    return appends.originalsUnlessReading(command, items, keys) != null;
  }

  /** The offset of the message that has the item's transaction id; negative when there is none. */
  public long originalOffset(PushItem item) {
    return appends.originalOffset(tenant, item);
  }

  /** Why a queue takes no message (it lacks its encryption key); null if it does, or is missing. */
  public String refusal(String queueName) {
    var queue = queue(queueName);
    return queue == null ? null : appends.missingKeyRefusal(queue);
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
    return appends.isFull(queue(queueName));
  }

  public boolean isDiskFull() {
    return appends.isDiskFull(tenant);
  }

  public boolean isStorageFull() {
    return appends.quota().isFull(tenant);
  }

  /**
   * Throws unless the tenant's memory has room for the queues and the items' partitions that don't
   * exist yet, on top of earlier calls. For {@link TransactionParticipant#decide}.
   */
  public void requireCapacity(List<String> queueNames, List<PushItem> items) {
    for (var name : queueNames) {
      requiredBytes += growth.bytesToMake(tenant, name);
    }
    requiredBytes += growth.bytesToAppend(tenant, items);
    growth.requireMemory(tenant, requiredBytes);
  }

  /** Whether an item's partition exists, or fits into the memory budget. */
  public boolean hasCapacityFor(PushItem item) {
    return growth.hasMemoryFor(tenant, item);
  }

  /** Whether a tenant moves or has moved to another broker; background tasks skip its entries. */
  public boolean isMoving(UUID other) {
    return tenants.isMoving(other);
  }

  /**
   * The groups that have yet to complete a message of an existing queue, so that a schedule can
   * skip a run while its previous one is unfinished. Idle groups are left out once another has
   * completed it. Null means that it is finished or gone, and an empty list that it is stored but
   * no group reads it. {@code appendedAtMicros} detects a partition that was created anew.
   */
  public List<String> awaitedGroups(
      String queueName, String partitionName, long offset, long appendedAtMicros) {
    var partition = queue(queueName).partitions.get(partitionName);
    if (partition == null || partition.createdAtMicros > appendedAtMicros) {
      return null;
    }
    boolean isStored = offset >= partition.firstOffset();
    boolean isCompletedByAny = false;
    var awaited = new ArrayList<Group>();
    for (var group : partition.readers()) {
      var cursor = partition.cursor(group);
      if (cursor == null ? group.subscribes() && isStored : cursor.isPending(offset)) {
        awaited.add(group);
      } else {
        isCompletedByAny |= cursor != null;
      }
    }
    if (isCompletedByAny) {
      long sinceMicros = Math.max(appendedAtMicros, commit.nowMicros() - IDLE_MICROS);
      awaited.removeIf(group -> !group.isActive(partition, sinceMicros));
    }
    return awaited.isEmpty() && (isCompletedByAny || !isStored)
        ? null
        : awaited.stream().map(group -> group.name).sorted().toList();
  }

  public void createQueue(String queueName) {
    directory.queue(tenant, queueName);
  }

  public void createEncrypted(String queueName) {
    directory.queueForEncrypted(tenant, queueName);
  }

  /** The item to append for a decrypted message, so that it is stored encrypted in any queue. */
  public PushItem keptEncrypted(PushItem opened) {
    return appends.keptEncrypted(tenant, opened);
  }

  /** Appends a message, also a duplicate; returns its offset. */
  public long append(PushItem item) {
    var partition = directory.findOrCreatePartition(tenant, item, /* previous= */ null);
    long offset = partition.nextOffset();
    boolean newKey = item.transactionId() != null && originalOffset(item) < 0;
    appends.append(partition, item.id(), item, null, newKey ? Appends.key(item) : null);
    appends.countPushed(partition.queue, 1);
    return offset;
  }

  /** Files a timer's message, which never had an offset, as a dead letter of its queue. */
  public void deadLetter(PushItem item, String cause, int failures) {
    var partition = directory.findOrCreatePartition(tenant, item, /* previous= */ null);
    var payload = encryption.encryptedIfRequired(item.payload(), partition.queue.options());
    directory.file(
        partition,
        new DeadLetterRow(
            commit.mintId(),
            partition.queue.id,
            partition.id,
            DeadLetterCommands.TIMER_GROUP,
            /* offset= */ -1,
            item.id(),
            item.transactionId().toBytes(),
            payload.toBytes(),
            cause,
            failures,
            commit.nowMicros(),
            /* traceId= */ null,
            item.producer() == null ? null : item.producer().toBytes(),
            encryption.headersEncryptedIfRequired(item.headers(), partition.queue.options())));
  }

  Queue queue(String name) {
    return directory.find(tenant, name);
  }
}
