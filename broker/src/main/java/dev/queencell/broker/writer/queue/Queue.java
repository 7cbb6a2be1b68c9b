package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.rule.DeliveryOptions;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.engine.rule.RetentionPolicy;
import dev.queencell.broker.storage.QueueCounts;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.broker.storage.StoredSize;
import dev.queencell.broker.writer.queue.TenantMeters.Counters;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A queue in memory: its options, partitions and groups; the {@link QueueDirectory} creates and
 * deletes them all. Only the writer's thread changes it; any thread may read {@link #id}, {@link
 * #key} and {@link #deadLetters}.
 */
public final class Queue {

  /** A queue's identity: its name is unique only within its tenant. */
  public record Key(UUID tenant, String name) {}

  public final long id;
  public final Key key;

  /** The partitions in memory; the others are {@link #pagedOut}. */
  public final Map<String, Partition> partitions = new HashMap<>();

  public final Map<Long, Partition> partitionsById = new HashMap<>();
  public final Map<String, Group> groups = new HashMap<>();

  boolean awaited; // Only pops have named the queue so far, so other requests do not see it.

  long createdAtMicros;
  String namespace; // This and the task are labels, by which a discovery pop selects queues.
  String task;
  QueueOptions options;
  int jobsGroups; // The groups that have chosen "jobs" for themselves.
  QueueOptions jobsOptions; // Their options: a copy if there are some, and no mode is set.

  public final FilledPartitions filled = new FilledPartitions();

  /** The groups with pops parked on a partition, by its name. So nobody has to ask every group. */
  private Map<String, Set<Group>> awaiting = Map.of();

  public final QueueSize size = new QueueSize(this::pending); // Enforces maxSize.
  public final QueueCharge charge; // Charges the queue's heap to its tenant.
  public final Activity activity;
  PagedOut pagedOut; // A shared, empty one until the queue first pages out.

  private boolean wasCrowded; // The value of isCrowded() at the last takeCrowdingChange().

  private boolean isShortOfStorage;

  private long served; // Orders queues by when they last served a discovery pop, for fairness.

  private RetentionPolicy retention;

  /**
   * Where new segments go. A <em>ring</em> is a set of tables (<em>slots</em>) that are written and
   * truncated in turn, which is cheaper than deleting rows. Null means a table without a ring.
   */
  private Ring segmentRing;

  private Ring hashRing; // The same for deduplication keys, also called hashes.

  SlotRange slots = SlotRange.NONE; // The slots that may hold the queue's segments.

  SlotRange hashSlots = SlotRange.NONE; // Those that may hold its keys.

  /** Dead letters of all its partitions; counted with every change, read by the metrics. */
  public final AtomicLong deadLetters = new AtomicLong();

  long deadLetterBytes; // Stored bytes of its dead letters; the directory keeps the count.

  long copyBytes; // Stored bytes of open messages' copies, in its partitions in memory.

  QueueCounts minuteCounts; // Statistics that QueueMinutes has yet to collect; null for none.

  final Counters meters; // The counters of the queue's tenant, over all its queues.

  /** What other packages put into each new queue and group; {@code unpaged} holds nothing. */
  public record Features(
      Function<Queue, Activity> activity,
      PagedOut unpaged,
      Function<Group, Rotation> rotation,
      Function<Group, Group.Consumers> consumers) {}

  /** Makes a queue without options; call {@link #change} before any other use. */
  Queue(long id, Key key, Counters meters, MemoryAccounting accounting, Features features) {
    this.pagedOut = features.unpaged();
    this.activity = features.activity().apply(this);
    this.id = id;
    this.key = key;
    this.meters = meters;
    this.charge = new QueueCharge(this, accounting);
  }

  /** Sets the queue's options, and with them the table slots of its new rows. */
  public void change(String namespace, String task, QueueOptions changed) {
    this.namespace = namespace;
    this.task = task;
    var before = options;
    setOptions(changed);
    retention = RetentionPolicy.of(changed);
    segmentRing = retention.segmentRing();
    hashRing = retention.hashRing();
    widenSlots(SlotRange.of(segmentRing), SlotRange.of(hashRing));
    pagedOut.optionsChanged(before); // Before is null for a new queue.
  }

  void setOptions(QueueOptions changed) {
    options = changed;
    jobsOptions = jobsGroups == 0 ? changed : OptionsJson.ofJobs(changed);
  }

  void countJobsGroups(int more) {
    boolean hadNone = jobsGroups == 0;
    jobsGroups += more;
    if (hadNone != (jobsGroups == 0)) {
      setOptions(options);
      charge.chargeSettings();
    }
  }

  public Stream<Group> poppedGroups() {
    return groups.values().stream().filter(Group::hasPopped);
  }

  /** The options of a group, or if there is none of that name, the queue's. */
  public QueueOptions optionsOf(String groupName) {
    var group = groups.get(groupName);
    return group == null ? options : group.options();
  }

  /** The options that users see: a queue without a mode shows that of its oldest group. */
  public QueueOptions shownOptions() {
    var oldest = poppedGroups().min(Comparator.comparingLong(group -> group.id));
    return oldest.map(Group::options).orElse(options);
  }

  void widenSlots(SlotRange segments, SlotRange hashes) {
    slots = slots.with(segments);
    hashSlots = hashSlots.with(hashes);
  }

  public UUID tenant() {
    return key.tenant();
  }

  QueueRow toRow() {
    return new QueueRow(
        id,
        key.tenant(),
        key.name(),
        namespace,
        task,
        OptionsJson.write(options),
        createdAtMicros,
        slots,
        hashSlots,
        awaited);
  }

  /** The number of groups that count towards the plan's limit. */
  public long namedGroups() {
    return groups.values().stream().filter(group -> !group.isQueueMode()).count();
  }

  /** The number of cursors that have leased messages. Walks over all partitions. */
  public long leases() {
    return partitions.values().stream()
        .flatMap(partition -> Stream.of(partition.cursors()))
        .filter(cursor -> cursor.leasedCount() > 0)
        .count();
  }

  public int parkedPops() {
    return groups.values().stream().mapToInt(group -> group.consumers.count()).sum();
  }

  public void addAwaiting(String partition, Group group) {
    awaiting = awaiting.isEmpty() ? new HashMap<>(2) : awaiting;
    awaiting.computeIfAbsent(partition, _ -> new LinkedHashSet<>(2)).add(group);
  }

  public void removeAwaiting(String partition, Group group) {
    awaiting.computeIfPresent(
        partition, (_, all) -> all.remove(group) && all.isEmpty() ? null : all);
  }

  public Set<Group> groupsParkedOn(String partition) {
    return awaiting.getOrDefault(partition, Set.of());
  }

  /** Whether the queue has more partitions than its plan includes; empty ones then go sooner. */
  public boolean isCrowded() {
    return options.partitionsMax() > 0 && partitionCount() > options.partitionsMax();
  }

  /** Whether the tenant was last measured above half of its storage quota. */
  public boolean isShortOfStorage() {
    return isShortOfStorage;
  }

  /** Takes a measurement of the tenant's storage; true if the tenant has become short of it. */
  public boolean becomesShortOfStorage(boolean isShort) {
    boolean hasBecomeShort = isShort && !isShortOfStorage;
    isShortOfStorage = isShort;
    return hasBecomeShort;
  }

  public boolean takeCrowdingChange() {
    boolean hasChanged = wasCrowded != isCrowded();
    wasCrowded ^= hasChanged;
    return hasChanged;
  }

  public void servedAs(long number) {
    served = number;
  }

  public void addCopyBytes(long bytes) {
    copyBytes += bytes;
  }

  public boolean isIn(Scope scope) {
    return scope.holds(key.tenant(), key.name(), namespace, task);
  }

  public boolean matches(PopRequest discovery) {
    var source = discovery.source();
    return matches(source.namespace(), namespace) && matches(source.task(), task);
  }

  private static boolean matches(String wanted, String actual) {
    return wanted == null || wanted.isEmpty() || wanted.equals(actual);
  }

  public StoredSize storedSize() {
    return retention.storedSize(options);
  }

  private long pending() {
    return pagedOut.backlogAtLeast()
        + partitions.values().stream().mapToLong(Partition::pending).sum();
  }

  /** Whether a partition in memory has ever had a message; a pop creates one without. */
  public boolean hasWritten(String partitionName) {
    var partition = partitions.get(partitionName);
    return partition != null && partition.nextOffset > 0;
  }

  /** The partition of a name if it is in memory, or for null all that are. */
  public Stream<Partition> partitionsNamed(String name) {
    return name == null ? partitions.values().stream() : Stream.ofNullable(partitions.get(name));
  }

  public int partitionCount() {
    return (int) Math.min(Integer.MAX_VALUE, partitions.size() + pagedOut.count());
  }

  public boolean isSqs() {
    return options.sqs() != null;
  }

  public boolean isFifo() {
    return isSqs() && SqsCommands.isFifo(key.name());
  }

  /** Whether some open message has a copy, in a partition in memory or in a paged-out one. */
  public boolean hasCopies() {
    return copyBytes > 0 || pagedOut.hasDeferred();
  }

  /** Whether a delayed job makes the queue "jobs", since no group is there to choose a mode. */
  public boolean delayChoosesJobs() {
    return !options.hasMode() && poppedGroups().findAny().isEmpty();
  }

  /** Why the queue refuses an item whose delay would hold up every group; null when it takes it. */
  public String delayRefusal(PushItem item) {
    return item.delaySeconds() == 0 || delayChoosesJobs()
        ? null
        : DeliveryOptions.delayRefusal(jobsOptions, item);
  }

  /** Whether it is a standard SQS queue: the broker picks its partitions, and pages none out. */
  public boolean isStandardSqs() {
    return isSqs() && !isFifo();
  }

  /** Whether a read, a task or a pop keeps the queue from being unloaded. */
  public boolean isInUse() {
    return pagedOut.isReading()
        || activity.hasWalkUnderWay()
        || groups.values().stream().anyMatch(Group::isInUse);
  }

  // What concerns the paged-out partitions too.

  /** Whether a partition may exist although it is not in {@link #partitions}. */
  public boolean needsLookup(String partition) {
    return pagedOut.mayHold(partition);
  }

  /** Runs a task while a partition is in {@link #partitions}, unless it does not exist. */
  public void lookUp(String partition, Runnable then) {
    pagedOut.lookUp(List.of(partition), List.of(), then);
  }

  public boolean hasNeverPagedOut() {
    return !pagedOut.hasBegun();
  }

  /** Empties all partitions but those in memory, at once; returns the number of their messages. */
  public long beginPurge() {
    return pagedOut.purge();
  }

  /** Makes retention search for completed messages anew, after a change of the readers. */
  public void reconsiderCompletedPagedOut() {
    pagedOut.readersChanged();
  }

  /** Starts a search for delayed jobs that some group has to defer again, as after a seek back. */
  public void reconsiderDelayed() {
    pagedOut.searchJobsToDefer();
  }

  void subscribe(Group group) {
    size.recountSoon();
    filled.subscribe(group);
    pagedOut.subscribe(group);
  }

  // What other packages read.

  public boolean awaited() {
    return awaited;
  }

  public long createdAtMicros() {
    return createdAtMicros;
  }

  public String namespace() {
    return namespace;
  }

  public String task() {
    return task;
  }

  public QueueOptions options() {
    return options;
  }

  /** The options of the groups that lease single messages, if there are any. */
  public QueueOptions jobsOptions() {
    return jobsOptions;
  }

  public PagedOut pagedOut() {
    return pagedOut;
  }

  public long served() {
    return served;
  }

  public RetentionPolicy retention() {
    return retention;
  }

  public Ring segmentRing() {
    return segmentRing;
  }

  public Ring hashRing() {
    return hashRing;
  }

  public SlotRange slots() {
    return slots;
  }

  public long deadLetterBytes() {
    return deadLetterBytes;
  }

  public long copyBytes() {
    return copyBytes;
  }
}
