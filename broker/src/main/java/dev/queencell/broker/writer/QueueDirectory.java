package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.rule.OptionsJson;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.store.Rows.Contents;
import dev.queencell.broker.store.Rows.GroupRow;
import dev.queencell.broker.store.Rows.PartitionRow;
import dev.queencell.broker.store.Rows.QueueRow;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The queues, with their partitions and groups, by name and number. What does not exist is created
 * here, in memory and in the open commit at once. Used by the writer's thread.
 */
public final class QueueDirectory {
  private final TermQueues all;
  private final OpenCommit commit;
  private final QueueMinutes history;
  private final TenantMeters tenants;
  private final Map<Queue.Key, Queue> queues = new HashMap<>();
  private final Map<UUID, Set<Queue>> byTenant = new HashMap<>();

  /** Those that are only popped from, and in none of the above. */
  public final AwaitedQueues awaited = new AwaitedQueues();

  private long partitionCount;

  QueueDirectory(TermQueues all, OpenCommit commit, QueueMinutes history, TenantMeters tenants) {

    this.all = all;
    this.commit = commit;
    this.history = history;
    this.tenants = tenants;
  }

  public Collection<Queue> queues() {
    return queues.values();
  }

  /** The queues of one tenant. */
  Collection<Queue> queuesOf(UUID tenant) {
    return byTenant.getOrDefault(tenant, Set.of());
  }

  /** The queues of one tenant that may have groups: with those that are only awaited. */
  public List<Queue> poppedOf(UUID tenant) {
    return Stream.concat(queuesOf(tenant).stream(), awaited.of(tenant).stream()).toList();
  }

  long partitionCount() {
    return partitionCount;
  }

  /** Whether a partition and its queue have not been deleted. */
  boolean isThere(Partition partition) {
    return all.find(partition.queue.id) == partition.queue
        && partition.queue.partitionsById.get(partition.id) == partition;
  }

  /** A queue, or null. */
  public Queue find(UUID tenant, String name) {
    return queues.get(new Queue.Key(tenant, name));
  }

  /** A tenant's partition by its id; null when the tenant has no such partition. */
  public Partition find(UUID tenant, PartitionId id) {
    var queue = all.find(tenant, id.queue());
    return queue == null ? null : queue.partitionsById.get(id.partition());
  }

  /** The partition of an item, if it exists and has a deduplication window. */
  Partition deduplicating(UUID tenant, PushItem item) {
    var queue = find(tenant, item.queue());
    return queue == null || queue.options.dedupWindowSeconds() <= 0
        ? null
        : queue.partitions.get(item.partition());
  }

  /** A queue; one that a push names comes into being with the implicit lease time. */
  Queue queue(UUID tenant, String name) {
    var queue = find(tenant, name);
    return queue != null
        ? queue
        : create(
            tenant,
            name,
            part(name, 0),
            part(name, 1),
            QueueOptions.defaults(QueueOptions.LEASE_TIME_IMPLICIT_SECONDS));
  }

  /** A queue to pop from; one that there isn't is awaited from here on. */
  Queue popped(UUID tenant, String name) {
    var key = new Queue.Key(tenant, name);
    var queue = queues.getOrDefault(key, awaited.find(key));
    if (queue == null) {
      for (var old = awaited.toForget(tenant); old != null; old = awaited.toForget(tenant)) {
        forget(old);
      }
      var options = QueueOptions.defaults(QueueOptions.LEASE_TIME_IMPLICIT_SECONDS);
      queue = newQueue(key, "", "", options);
      queue.awaited = true;
      awaited.add(queue);
      write(queue);
    }
    return queue;
  }

  /** Nobody awaits a queue any more. */
  public void forget(Queue queue) {
    awaited.remove(queue);
    history.drop(queue);
    queue.groups.values().forEach(group -> group.seeding = false);
    commit.rows().deleteQueue(queue.id);
    rowsLeft();
  }

  /** Creates a queue; who awaited it is among its groups. */
  Queue create(UUID tenant, String name, String namespace, String task, QueueOptions options) {
    var key = new Queue.Key(tenant, name);
    var queue = awaited.find(key);
    if (queue == null) {
      queue = newQueue(key, namespace, task, options);
    } else {
      awaited.remove(queue);
      queue.awaited = false;
      queue.createdAtMicros = commit.createdAtMicros();
      queue.namespace = namespace;
      queue.task = task;
      queue.change(options);
    }
    add(queue);
    write(queue);
    return queue;
  }

  /** A queue gets a message with a delay of its own, which is remembered from the first on. */
  void delaysMessages(Queue queue) {
    if (!queue.options.delaysMessages()) {
      queue.options = OptionsJson.delaying(queue.options);
      write(queue);
    }
  }

  private Queue newQueue(Queue.Key key, String namespace, String task, QueueOptions options) {
    return new Queue(
        all.nextQueueId(),
        key,
        namespace,
        task,
        options,
        commit.createdAtMicros(),
        tenants.of(key.tenant()));
  }

  /** Puts a queue's row, as it is now, into the open commit. */
  void write(Queue queue) {

    commit
        .rows()
        .queue(
            new QueueRow(
                queue.id,
                queue.key.tenant(),
                queue.key.name(),
                queue.namespace,
                queue.task,
                OptionsJson.write(queue.options),
                queue.createdAtMicros,
                queue.bucketMax,
                queue.hashBucketMax,
                queue.awaited));
  }

  public void add(Queue queue) {
    queues.put(queue.key, queue);
    byTenant.computeIfAbsent(queue.key.tenant(), key -> new LinkedHashSet<>()).add(queue);
    all.add(queue);
  }

  void remove(Queue queue) {
    queues.remove(queue.key);
    queue.groups.values().forEach(group -> group.seeding = false);
    byTenant.computeIfPresent(
        queue.key.tenant(),
        (tenant, own) -> {
          own.remove(queue);
          return own.isEmpty() ? null : own;
        });
    partitionCount -= queue.partitions.size();
    all.remove(queue);
  }

  /**
   * A partition, created with its queue when it is new.
   *
   * @param previous the partition of the item before, which most often is the same; or null
   */
  Partition partition(UUID tenant, String queueName, String name, Partition previous) {
    if (previous != null
        && previous.name.equals(name)
        && previous.queue.key.name().equals(queueName)) {
      return previous;
    }
    var queue = queue(tenant, queueName);
    var partition = queue.partitions.get(name);
    return partition != null ? partition : create(queue, name);
  }

  private Partition create(Queue queue, String name) {
    long createdAt = commit.createdAtMicros();
    var partition = new Partition(queue, all.nextPartitionId(), name, createdAt, Contents.NONE);
    partition.keyless = true;
    add(queue, partition);
    history.add(queue, QueueCount.PARTITIONS_CREATED, 1);
    commit
        .rows()
        .partition(new PartitionRow(partition.id, queue.id, name, createdAt, Contents.NONE, false));
    return partition;
  }

  public void add(Queue queue, Partition partition) {
    queue.add(partition);
    partitionCount++;
  }

  /** Something is gone, and its rows are left. */
  void rowsLeft() {
    all.rowsLeft.set(true);
  }

  void remove(Partition partition) {
    partition.queue.remove(partition);
    partitionCount--;
  }

  /** A group, created without a subscription when it is new. */
  public Group group(Queue queue, String name) {
    var group = queue.groups.get(name);
    if (group == null) {
      var row =
          new GroupRow(
              all.nextGroupId(),
              queue.id,
              name,
              false,
              "all",
              0,
              false,
              true,
              commit.createdAtMicros());
      group = new Group(queue, row);
      queue.groups.put(name, group);
      commit.rows().group(row);
    }
    return group;
  }

  /** Gives the subscription of a group that is gone to a new group, which has no cursors yet. */
  public void resubscribe(Group gone) {
    var row =
        new GroupRow(
            all.nextGroupId(),
            gone.queue.id,
            gone.name,
            true,
            gone.mode,
            gone.subscribedFromMicros,
            gone.conflation,
            false,
            gone.createdAtMicros);
    gone.queue.groups.put(gone.name, new Group(gone.queue, row));
    commit.rows().group(row);
  }

  private static String part(String name, int index) {
    var parts = name.split("\\.", 3);
    // Without a dot there is neither namespace nor task in a name.
    return parts.length == 1 ? "" : index < Math.min(parts.length, 2) ? parts[index] : "";
  }
}
