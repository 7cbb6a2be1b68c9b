package dev.queencell.broker.writer.queue;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.DeadLetterCommands;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.engine.rule.DeclareRules;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.Counts;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The registry of all queues in memory, with their partitions and consumer groups, by name and id.
 * It also creates and deletes them: in memory and in the open commit at once, with the charge to
 * the {@link MemoryAccounting}. The caller checks the {@link GrowthLimits} first. The methods
 * {@code find...} never create, and {@code add} and {@code load} write no row.
 */
public final class QueueDirectory {
  private static final QueueOptions IMPLICIT = // For a queue that a push or a pop creates.
      QueueOptions.defaults(QueueOptions.LEASE_TIME_IMPLICIT_SECONDS);

  /** The options of a queue that is created by an encrypted message. */
  public static final QueueOptions IMPLICIT_ENCRYPTED = OptionsJson.encrypting(IMPLICIT);

  public final FormerIds formerIds; // Partition ids from before a move to this broker.

  private final MemoryAccounting accounting;

  private final QueueIndex all; // By id, also for other threads; without the awaited queues.
  private final OpenCommit commit;
  private final QueueMinutes history; // The statistics by minute.
  private final TenantMeters meters;
  private final Tenants tenants;

  private final Queue.Features features;
  private final TenantQueues queues = new TenantQueues(); // The same queues by name.

  /**
   * Queues that are only popped from: nothing was pushed to them or configured yet. They hold the
   * groups of consumers that came first, so that these miss nothing. Other requests don't see them.
   */
  private final TenantQueues awaited = new TenantQueues();

  private long partitionCount; // In memory.
  private long pagedOutCount;
  private long queueId; // This and the next two are the highest ids given so far.
  private long partitionId;
  private long groupId;

  public QueueDirectory(
      QueueIndex all,
      HighestIds ids,
      Tenants tenants,
      MemoryAccounting accounting,
      FormerIds formerIds,
      OpenCommit commit,
      QueueMinutes history,
      TenantMeters meters,
      Queue.Features features) {
    this.all = all;
    this.tenants = tenants;
    this.accounting = accounting;
    this.formerIds = formerIds;
    this.commit = commit;
    this.history = history;
    this.meters = meters;
    this.features = features;
    this.queueId = ids.queueId();
    this.partitionId = ids.partitionId();
    this.groupId = ids.groupId();
  }

  /**
   * Keeps ids free for the rows of a tenant that moves here from another broker, and returns the
   * ids just before those. All partitions get ids above {@code partitionFloor} from here on.
   */
  public HighestIds reserve(long queues, long partitions, long groups, long partitionFloor) {
    var before = new HighestIds(queueId, Math.max(partitionId, partitionFloor), groupId);
    queueId += queues;
    partitionId = before.partitionId() + partitions;
    groupId += groups;
    return before;
  }

  public Collection<Queue> queues() {
    return all.all();
  }

  public Collection<Queue> queuesOf(UUID tenant) {
    return queues.of(tenant);
  }

  /** The queues of one tenant that may have groups: with those that are only awaited. */
  public List<Queue> poppedOf(UUID tenant) {
    return Stream.concat(queuesOf(tenant).stream(), awaited.of(tenant).stream()).toList();
  }

  /** The groups of all queues, also of awaited ones. */
  public Stream<Group> groups() {
    return Stream.concat(queues().stream(), awaited.all().stream())
        .flatMap(queue -> queue.groups.values().stream());
  }

  /** A tenant's groups of one name, or for null of all names; one for each queue that they read. */
  public Stream<Group> groupsOf(UUID tenant, String name) {
    return poppedOf(tenant).stream()
        .flatMap(queue -> queue.groups.values().stream())
        .filter(group -> name == null || group.name.equals(name));
  }

  public long partitionCount() {
    return partitionCount;
  }

  public long pagedOutCount() {
    return pagedOutCount;
  }

  /** All partitions of the queues in memory. */
  public long allPartitionCount() {
    return partitionCount + pagedOutCount;
  }

  public boolean isInMemory(Partition partition) {
    return all.find(partition.queue.id) == partition.queue && partition.isInQueue();
  }

  /** A queue, or null. */
  public Queue find(UUID tenant, String name) {
    return queues.find(tenant, name);
  }

  /** A tenant's queue by number; null also for another tenant's. */
  public Queue find(UUID tenant, long id) {
    var queue = all.find(id);
    return queue != null && queue.tenant().equals(tenant) ? queue : null;
  }

  /** The queue of a snapshot; null when that queue is gone. */
  public Queue find(SqsQueue seen) {
    var queue = find(seen.tenant(), seen.name());
    return queue != null && queue.id == seen.id() && queue.isSqs() ? queue : null;
  }

  /** A partition by its names, or null. */
  public Partition find(UUID tenant, String queueName, String name) {
    var queue = find(tenant, queueName);
    return queue == null ? null : queue.partitions.get(name);
  }

  /** A tenant's partition by its id; null when the tenant has no such partition. */
  public Partition find(UUID tenant, PartitionId id) {
    var queue = find(tenant, id.queue());
    return queue == null ? null : queue.partitionsById.get(id.partition());
  }

  public Queue queue(UUID tenant, String name) {
    return queue(tenant, name, IMPLICIT);
  }

  public Queue queueForEncrypted(UUID tenant, String name) {
    return queue(tenant, name, IMPLICIT_ENCRYPTED);
  }

  private Queue queue(UUID tenant, String name, QueueOptions options) {
    var queue = find(tenant, name);
    return queue != null
        ? queue
        : create(
            tenant, name, implicitNamespace(name), implicitTask(name), underPlan(tenant, options));
  }

  /** The options that a push would give a missing queue. */
  public QueueOptions implicitOptions(UUID tenant, String name) {
    return withChoice(tenant, name, underPlan(tenant, IMPLICIT));
  }

  /** Whether a queue's options, namespace and task are those that a push would have given it. */
  public static boolean hasImplicitOptions(Queue queue) {
    var implicit = OptionsJson.retaining(IMPLICIT, queue.options.defaultRetentionSeconds());
    var differing = DeclareRules.differingAsStored(queue.options, implicit);
    return !queue.isSqs()
        && (differing.isEmpty()
            || (differing.equals(List.of("delivery")) && queue.options.delivery() == SPAN))
        && queue.namespace.equals(implicitNamespace(queue.key.name()))
        && queue.task.equals(implicitTask(queue.key.name()));
  }

  /** The options of a tenant's new queue: these, with its plan's default retention. */
  public QueueOptions underPlan(UUID tenant, QueueOptions options) {
    return OptionsJson.retaining(options, defaultRetentionSeconds(tenant));
  }

  /** The options of a new queue: these, with the mode that it had while it was awaited. */
  public QueueOptions withChoice(UUID tenant, String name, QueueOptions options) {
    var early = awaited.find(tenant, name);
    return early == null || options.chosenDelivery() != null
        ? options
        : OptionsJson.choosing(options, early.options.chosenDelivery());
  }

  /** The default retention of a tenant's plan; the open commit stores changed limits. */
  public int defaultRetentionSeconds(UUID tenant) {
    tenants.storeChangedLimits(tenant, commit.rows());
    return tenants.limits(tenant).countOrZero(PlanLimit.DEFAULT_RETENTION_SECONDS);
  }

  /** A queue that exists or is awaited; else null. */
  public Queue findPopped(UUID tenant, String name) {
    var queue = find(tenant, name);
    return queue != null ? queue : awaited.find(tenant, name);
  }

  public Queue findOrAwait(UUID tenant, String name) {
    var queue = findPopped(tenant, name);
    if (queue == null) {
      // Those with a named group are bounded by the plan's limit on groups, so this skips them.
      forgetOldest(
          tenant,
          tenants.limits(tenant).count(PlanLimit.MAX_QUEUES),
          old -> old.namedGroups() == 0);
      forgetOldest(tenant, Limits.AWAITED_QUEUES_MAX, _ -> true);
      queue = newQueue(++queueId, tenant, name);
      queue.awaited = true;
      add(queue, /* namespace= */ "", /* task= */ "", IMPLICIT, commit.nowMicros());
      write(queue);
    }
    return queue;
  }

  /** Deletes the oldest counted awaited queues without a parked pop, until one more fits. */
  private void forgetOldest(UUID tenant, int queuesMax, Predicate<Queue> counts) {
    if (awaited.of(tenant).size() >= queuesMax) {
      var counted = awaited.of(tenant).stream().filter(counts).toList();
      counted.stream()
          .filter(old -> old.parkedPops() == 0)
          .limit(Math.max(0, counted.size() + 1 - queuesMax))
          .forEach(this::remove);
    }
  }

  /** Creates a queue; an awaited queue of that name becomes it, and keeps its groups. */
  public Queue create(
      UUID tenant, String name, String namespace, String task, QueueOptions options) {
    var chosen = withChoice(tenant, name, options);
    var queue = awaited.find(tenant, name);
    if (queue == null) {
      queue = newQueue(++queueId, tenant, name);
    } else {
      awaited.remove(queue);
      queue.awaited = false;
    }
    add(queue, namespace, task, chosen, commit.nowMicros());
    write(queue);
    return queue;
  }

  /** Stores options that differ only in facts that the broker notes there, which no user sets. */
  public void storeOptions(Queue queue, QueueOptions noted) {
    queue.setOptions(noted);
    write(queue);
  }

  /**
   * Records when a queue's waiting jobs were orphaned, for its next group; 0 cancels that. A span
   * can't inherit jobs, so the queue takes over the mode of its last group.
   */
  public void orphan(Queue queue, long atMicros) {
    if (atMicros != queue.options.orphanedAtMicros()) {
      storeOptions(
          queue, OptionsJson.orphaned(atMicros == 0 ? queue.options : queue.jobsOptions, atMicros));
    }
  }

  /** Records that a queue gets a message with a delay of its own. */
  public void delaysMessages(Queue queue) {
    if (!queue.options.delaysMessages()) {
      storeOptions(queue, OptionsJson.delaying(queue.options));
      // From now on, the cursors look ahead for their next message's due time.
      queue.groups.values().stream()
          .filter(Group::defersJobs)
          .forEach(group -> group.cursors().forEach(GroupCursor::reconsider));
    }
  }

  private Queue newQueue(long id, UUID tenant, String name) {
    if (tenants.state(tenant) == Tenant.State.EMPTY) {
      tenants.become(tenant, Tenant.State.LOADED, /* summary= */ null);
      tenants.markUsed(tenant, commit.nowMicros());
    }
    var key = new Queue.Key(tenant, name);
    return new Queue(id, key, meters.of(tenant), accounting, features);
  }

  public void write(Queue queue) {
    commit.rows().queues.add(queue.toRow());
    all.publishSqsOptions(queue);
    queue.charge.chargeSettings();
  }

  public Queue load(QueueRow row) {
    var queue = newQueue(row.id(), row.tenant(), row.name());
    queue.widenSlots(row.slots(), row.hashSlots());
    queue.awaited = row.awaited();
    var options = OptionsJson.read(row.optionsJson());
    add(queue, row.namespace(), row.task(), options, row.createdAtMicros());
    history.load(queue);
    return queue;
  }

  private void add(Queue queue, String namespace, String task, QueueOptions options, long micros) {
    queue.createdAtMicros = micros;
    queue.change(namespace, task, options);
    queue.charge.chargeSettings();
    if (queue.awaited) {
      awaited.add(queue);
    } else {
      queues.add(queue);
      all.add(queue);
    }
  }

  /** Deletes a queue, which may be awaited; retention sweeps its rows later. */
  public void remove(Queue queue) {
    history.drop(queue);
    release(queue);
    queue.groups.values().forEach(Group::cancelSeeding);
    commit.rows().deletedQueues.add(queue.id);
  }

  /** Takes a queue out of memory, and leaves its rows; the open commit writes its counts. */
  public void unload(Queue queue) {
    history.unload(queue);
    release(queue);
  }

  private void release(Queue queue) {
    tenants.addGroups(queue.tenant(), -queue.namedGroups());
    addDeadLetterBytes(queue, -queue.deadLetterBytes);
    queue.charge.release();
    partitionCount = Counts.add(partitionCount, -queue.partitions.size(), "partitions in memory");
    pagedOutCount = Counts.add(pagedOutCount, -queue.pagedOut.count(), "paged-out partitions");
    queue.activity.release();
    awaited.remove(queue);
    queues.remove(queue);
    all.remove(queue);
  }

  /**
   * The partition of an item, created with its queue when it is new. {@code previous} is that of
   * the item before, which most often is the same; or null.
   */
  public Partition findOrCreatePartition(UUID tenant, PushItem item, Partition previous) {
    if (previous != null
        && previous.name.equals(item.partition())
        && previous.queue.key.name().equals(item.queue())) {
      return previous;
    }
    return findOrCreatePartition(queue(tenant, item.queue()), item.partition());
  }

  public Partition findOrCreatePartition(Queue queue, String name) {
    var partition = queue.partitions.get(name);
    return partition != null ? partition : create(queue, name);
  }

  private Partition create(Queue queue, String name) {
    var row = new PartitionRow(++partitionId, queue.id, name, commit.nowMicros());
    var partition = new Partition(queue, row, Contents.NONE);
    partition.setDedupPart(Partition.NOTHING_STORED);
    add(partition);
    queue.activity.add(partition);
    commit.created.add(partition);
    history.add(queue, QueueCount.PARTITIONS_CREATED, 1);
    commit.rows().partitions.add(row);
    noteCap(queue);
    return partition;
  }

  /** Once a queue outgrows its plan's included partitions, keeps their number in its options. */
  private void noteCap(Queue queue) {
    int cap = tenants.limits(queue.tenant()).includedPartitions();
    int noted = queue.options.partitionsMax();
    boolean isPlanKnown = cap != 0;
    boolean wasNoted = noted != 0;
    boolean matters = wasNoted || queue.partitionCount() > cap;
    // The message groups of SQS have a limit and a cleanup of their own.
    if (isPlanKnown && cap != noted && matters && !queue.isSqs()) {
      storeOptions(queue, OptionsJson.capped(queue.options, cap));
    }
  }

  public void add(Partition partition) {
    partition.queue.partitions.put(partition.name, partition);
    partition.queue.partitionsById.put(partition.id, partition);
    partition.queue.charge.count(partition, 1);
    Stream.of(partition.cursors()).forEach(cursor -> cursor.group.list(cursor));
    partition.queue.filled.relist(partition);
    partitionCount++;
  }

  /** Takes a partition and its cursors out of memory; the caller deletes or keeps their rows. */
  public void remove(Partition partition) {
    for (var cursor : partition.cursors()) {
      cursor.discard();
      cursor.gone = true;
      cursor.group.unlist(cursor);
    }
    partition.queue.partitions.remove(partition.name);
    partition.queue.partitionsById.remove(partition.id);
    partition.queue.charge.count(partition, -1);
    partition.queue.activity.remove(partition);
    partitionCount = Counts.add(partitionCount, -1, "partitions in memory");
  }

  /** Takes an idle partition out of memory; its queue's sums go on counting it. */
  public void detach(Partition partition) {
    partition.state = Partition.State.DETACHED;
    partition.queue.filled.relist(partition);
    remove(partition);
    pagedOutCount++;
  }

  /** No partition has a higher id, and all later ones will. */
  public long lastPartitionId() {
    return partitionId;
  }

  public void attach(Partition partition) {
    partition.state = Partition.State.CURRENT;
    add(partition);
    pagedOutCount = Counts.add(pagedOutCount, -1, "paged-out partitions");
  }

  /** Gives a queue its own paging state, before its first page-out or at its load. */
  public void beginPaging(Queue queue, Function<OpenCommit, PagedOut> state) {
    queue.pagedOut = state.apply(commit);
    pagedOutCount += queue.pagedOut.count();
  }

  /** A group, created without a subscription when it is new. */
  public Group group(Queue queue, String name) {
    return group(queue, name, Group.MODE_ALL);
  }

  /** A seek's group, created if need be as one that has never popped. */
  public Group soughtGroup(Queue queue, String name) {
    return group(queue, name, Group.MODE_SOUGHT);
  }

  private Group group(Queue queue, String name, String modeIfNew) {
    var group = queue.groups.get(name);
    if (group == null) {
      long now = commit.nowMicros();
      // It has no subscription and no choices, and counts as seeded: it has no cursors to place.
      var row =
          new GroupRow(++groupId, queue.id, name, false, modeIfNew, 0, false, false, true, now);
      group = add(queue, row);
      commit.rows().groups.add(row);
    }
    return group;
  }

  public Group add(Queue queue, GroupRow row) {
    var group = new Group(queue, row, commit, features);
    queue.groups.put(row.name(), group);
    queue.charge.count(group, 1);
    queue.countJobsGroups(group.choseJobs ? 1 : 0);
    if (group.subscribes()) {
      queue.filled.subscribe(group);
    }
    tenants.addGroups(queue.tenant(), group.isQueueMode() ? 0 : 1);
    return group;
  }

  /** Deletes a group that has no cursors. */
  public void remove(Group group) {
    group.cancelSeeding();
    group.queue.pagedOut.forget(group);
    group.queue.groups.remove(group.name);
    group.queue.charge.count(group, -1);
    group.queue.countJobsGroups(group.choseJobs ? -1 : 0);
    if (group.subscribes()) {
      group.queue.filled.unsubscribe(group);
    }
    tenants.addGroups(group.queue.tenant(), group.isQueueMode() ? 0 : -1);
    commit.rows().deletedGroups.add(group.id);
  }

  public void file(Partition partition, DeadLetterRow letter) {
    commit.rows().deadLetters.add(letter);
    commit.countDiskUse(partition.queue.tenant(), letter.storedBytes());
    partition.addDeadLetters(1);
    addDeadLetterBytes(partition.queue, letter.storedBytes());
    history.add(partition.queue, QueueCount.DEAD_LETTERS, 1);
  }

  /** Removes the row of a dead letter whose queue exists. */
  public void remove(DeadLetterCommands.Row row) {
    commit.rows().deadLettersGone.add(row.id());
    var queue = all.find(row.queueId());
    addDeadLetterBytes(queue, -row.storedBytes());
    var partition = queue.partitionsById.get(row.partitionId());
    if (partition != null) {
      partition.addDeadLetters(-1);
    } else if (queue.pagedOut.count() > 0) { // The partition may be among those.
      queue.deadLetters.decrementAndGet();
      queue.pagedOut.lostDeadLetter(row.partitionId());
    }
  }

  public void addDeadLetterBytes(Queue queue, long more) {
    queue.deadLetterBytes += more;
    tenants.addDeadLetterBytes(queue.tenant(), more);
  }

  /** Recreates a deleted group with only its subscription; its next pop places new cursors. */
  public void recreateWithSubscription(Group gone) {
    var row =
        new GroupRow(
            ++groupId,
            gone.queue.id,
            gone.name,
            /* registered= */ true,
            gone.mode,
            gone.subscribedFromMicros,
            gone.conflation,
            gone.choseJobs,
            /* seeded= */ false,
            gone.createdAtMicros);
    add(gone.queue, row);
    commit.rows().groups.add(row);
  }

  /** The namespace that a push gives a missing queue: "shop" for "shop.orders". */
  public static String implicitNamespace(String name) {
    return part(name, 0);
  }

  public static String implicitTask(String name) {
    return part(name, 1);
  }

  /** The namespace (index 0) or task (1) in a name like "namespace.task.rest"; "" without a dot. */
  private static String part(String name, int index) {
    var parts = name.split("\\.", 3);
    return parts.length == 1 ? "" : parts[index];
  }
}
