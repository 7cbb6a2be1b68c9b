package dev.queencell.broker.writer.sqs;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.DelayPartitions;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.Obstacle;
import dev.queencell.broker.engine.SqsCommands.Send;
import dev.queencell.broker.engine.SqsCommands.Sent;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.push.PushCommand;
import dev.queencell.broker.writer.push.PushCommand.Attempts;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Appends the messages of one SQS send. Unlike a push, it creates no queue, and deduplicates over
 * the whole queue: the same commit stores the message's id and offset under its deduplication id.
 *
 * <p>A send that deduplicates only within its message group stores that record twice: for the
 * group, and for the queue, flagged {@code byGroup}. The flagged record counts only for sends that
 * deduplicate over the whole queue. So a change of {@code DeduplicationScope} forgets no id.
 */
public final class SqsSendCommand extends WriterCommand<List<Sent>> {
  private static final byte[] NO_VALUE = {};

  private final SqsQueue addressed; // The queue as the caller saw it; it may be gone by now.
  private final List<Send> sends;
  private final int groupsMax; // The plan's limit on the tenant's message groups.
  private final QueueCaps caps;
  private final Attempts repeats; // Knows whether a retry has superseded this request.
  private final Map<Long, UUID> stored;
  private final List<EntryKey> keys = new ArrayList<>(0); // The entries that it needs.

  /** The first message sent with a deduplication id, as the id's stored entry records it. */
  private record Original(UUID id, long offset, boolean byGroup) {
    static Original of(Entry entry) {
      var list = Json.mapper().readTree(entry.attributes());
      return new Original(
          UUID.fromString(list.get(0).stringValue()),
          list.get(1).longValue(),
          list.path(2).asBoolean(false));
    }

    String attributes() {
      var list = Json.mapper().createArrayNode().add(id.toString()).add(offset);
      return (byGroup ? list.add(true) : list).toString();
    }
  }

  /**
   * For a retry, {@code stored} has the ids of the messages that earlier attempts have stored, by
   * tag: a number that a message has in every attempt.
   */
  public SqsSendCommand(
      SqsQueue queue,
      List<Send> sends,
      int groupsMax,
      QueueCaps caps,
      Attempts repeats,
      Map<Long, UUID> stored) {
    super(queue.tenant(), CommandKind.PUSH);
    this.addressed = queue;
    this.sends = sends;
    this.groupsMax = groupsMax;
    this.caps = caps;
    this.repeats = repeats;
    this.stored = stored;
    this.messages = sends.size();
    for (var send : sends) {
      bytes += PushCommand.bytesOf(send.item());
      if (send.deduplicationId() != null) {
        keys.add(keyOf(send.deduplicationId()));
      }
      if (send.deduplicationGroup() != null) {
        keys.add(groupKeyOf(send));
      }
    }
  }

  /** Ids contain no space, so a group's key never equals a queue-wide one. */
  private EntryKey groupKeyOf(Send send) {
    return keyOf(send.deduplicationGroup() + " " + send.deduplicationId());
  }

  private EntryKey keyOf(String name) {
    return new EntryKey(tenant, EntryKey.Kind.SQS, addressed.name(), name);
  }

  @Override
  public boolean lacksDiskSpace(Disk disk) {
    return disk.refuses(tenant);
  }

  public void process(
      Appends appends, QueueDirectory directory, GrowthLimits growth, Entries entries, long now) {
    appends.quota().requireRoom(tenant, caps);
    if (!keys.isEmpty() && !entries.knowsOrReadsSqs(keys, this)) {
      return;
    }
    if (!sends.isEmpty() && repeats.isSuperseded(tenant, sends.getFirst().item())) {
      refuse(Attempts.superseded());
      abandon();
      return;
    }
    var queue = directory.find(addressed);
    if (queue == null) {
      finish(sends.stream().map(_ -> Sent.refused(Obstacle.NO_QUEUE)).toList());
      return;
    }
    long newHeapBytes = 0;
    var missing = new HashSet<String>(0);
    for (var send : sends) {
      var name = partitionOf(growth, queue, send.item());
      boolean isNew = !queue.partitions.containsKey(name) && missing.add(name);
      newHeapBytes += isNew ? QueueCharge.ofPartition(queue, name) : 0;
    }
    growth.requireMemory(tenant, newHeapBytes);
    var outcomes = new ArrayList<Sent>(sends.size());
    for (var send : sends) {
      outcomes.add(send(appends, directory, growth, entries, queue, send, now));
    }
    appends.countPushed(queue, sends.size());
    finish(outcomes);
  }

  private Sent send(
      Appends appends,
      QueueDirectory directory,
      GrowthLimits growth,
      Entries entries,
      Queue queue,
      Send send,
      long now) {
    var tag = send.item().tag();
    if (!stored.isEmpty() && stored.containsKey(tag.value())) {
      return new Sent(stored.get(tag.value()), 0, 0, false, null);
    }
    var key = send.deduplicationId() == null ? null : keyOf(send.deduplicationId());
    var groupKey = send.deduplicationGroup() == null ? null : groupKeyOf(send);
    var first = key == null ? null : entries.get(key);
    if (groupKey != null
        && (first == null || !isInForce(first, queue, now) || Original.of(first).byGroup())) {
      first = entries.get(groupKey); // No queue-wide record counts, so the group's decides.
    }
    if (first != null && isInForce(first, queue, now)) {
      var original = Original.of(first);
      boolean duplicate = !PushTag.isOwn(send.item(), original.id());
      return new Sent(original.id(), first.updatedAtMicros(), original.offset(), duplicate, null);
    }
    var obstacle = obstacle(appends, queue);
    if (obstacle == null && !growth.admitsMessageGroup(queue, send.item().partition(), groupsMax)) {
      obstacle = Obstacle.TOO_MANY_GROUPS;
    }
    if (obstacle != null) {
      return Sent.refused(obstacle);
    }
    var partition = directory.findOrCreatePartition(queue, partitionOf(growth, queue, send.item()));
    long offset = partition.nextOffset();
    var id = appends.append(partition, /* id= */ null, send.item(), null, /* key= */ null);
    if (key != null) {
      var attributes = new Original(id, offset, groupKey != null).attributes();
      long dueMicros = now + SqsCommands.DEDUPLICATION_MICROS;
      entries.put(key, dueMicros, attributes, NO_VALUE);
      if (groupKey != null) {
        entries.put(groupKey, dueMicros, attributes, NO_VALUE);
      }
    }
    return new Sent(id, now, offset, false, null);
  }

  /** The item's partition; near the cap on partitions, a new delay goes to a shared one. */
  private static String partitionOf(GrowthLimits growth, Queue queue, PushItem item) {
    boolean shares =
        item.delaySeconds() > 0
            && !queue.partitions.containsKey(item.partition())
            && growth.partitionsLeft(queue) <= DelayPartitions.RESERVED;
    return shares ? DelayPartitions.shared(item.delaySeconds()) : item.partition();
  }

  /** Whether an id still deduplicates. The queue's purge or deletion ends all, without a write. */
  private static boolean isInForce(Entry entry, Queue queue, long nowMicros) {
    return !entry.isDue(nowMicros)
        && entry.updatedAtMicros() >= queue.createdAtMicros()
        && entry.updatedAtMicros() > queue.options().sqs().purgedAtMicros();
  }

  /** Why a queue takes no message now; null when it does. */
  static Obstacle obstacle(Appends appends, Queue queue) {
    if (appends.missingKeyRefusal(queue) != null) {
      return Obstacle.NO_ENCRYPTION_KEY;
    }
    if (queue.options().paused().pushes()) {
      return Obstacle.PAUSED;
    }
    return appends.isFull(queue) ? Obstacle.FULL : null;
  }

  @Override
  public void namePartitions(PartitionNames names) {
    sends.forEach(send -> names.add(addressed.name(), send.item().partition()));
  }
}
