package dev.queencell.broker.writer.queue;

import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.storage.Target;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.platform.Counts;
import java.util.Map;

/**
 * Estimates the heap of one queue and charges it to its tenant, so that no tenant can exhaust the
 * broker's memory. It covers partitions, groups, cursors, and what cursors <em>hold</em>: span
 * leases, open messages and rate limiters. Before a request creates something, it gets the price
 * from an {@code of...} method, and {@link MemoryAccounting} admits or refuses it.
 *
 * <p>A subscribed group must always be able to consume, so its cursors are never refused, but
 * planned for. Take 10 partitions, 3 subscribers, and no cursor yet. One cursor per partition is
 * charged at once (<em>prepaid</em>), as is a queue's first group. The other 20 are
 * <em>potential</em>: they limit the tenant's growth, and are charged when created.
 */
public final class QueueCharge {
  public static final int QUEUE_BYTES = 1_000;
  public static final int GROUP_BYTES = 800;
  public static final int PARTITION_BYTES = 290;
  public static final int SPAN_CURSOR_BYTES = 100;

  public static final int OPEN_MESSAGE_BYTES = 300; // In memory, without its lease.

  /** The fixed cost of a cursor that has deferred messages: one row, a bitmap and a wakeup. */
  public static final int DEFERRED_BYTES = 750;

  private static final int MESSAGE_CURSOR_BYTES = 300;
  private static final int OPTIONS_BYTES = 400; // Without a target.
  private static final int SQS_BYTES = 300;

  /** A queue's span leases may take this much, however full the memory is. */
  private static final int SPAN_LEASES_BYTES_MIN = 64 * 1024;

  private static final int SQS_PAIR_BYTES = 100; // An attribute or a tag, without its texts.

  private static final int TARGET_BYTES = 512 + 2 * Target.ERROR_CHARS_MAX;
  private static final int SQS_MOVE_BYTES = 250; // A task that moves dead letters back.

  private final Queue queue;
  private final MemoryAccounting accounting;
  private long describedBytes; // The queue's name, namespace, task and options.
  private long optionsCopyBytes; // The options of the groups that have chosen "jobs".
  private long nameBytes; // The names of its partitions and groups.
  private int cursorBytes; // Of one cursor of the queue's largest kind.
  private int registeredGroups; // The groups with a subscription.
  private long cursors;

  private long byNameCursors; // The cursors of the other groups, which only pop by name.

  private long heldBytes;
  private long chargedBytes; // This and the next two are what update() has last reported.
  private long prepaidBytes;
  private long potentialBytes;
  private boolean released;

  QueueCharge(Queue queue, MemoryAccounting accounting) {
    this.queue = queue;
    this.accounting = accounting;
  }

  /** What a new queue adds, with its first group. */
  public static long ofQueue(String name) {
    return QUEUE_BYTES + GROUP_BYTES + bytesOf(name);
  }

  /** The added bytes if a queue gets these settings; {@code queue} is null for a new one. */
  public static long ofConfiguring(
      Queue queue, String name, String namespace, String task, QueueOptions options) {
    long described = describedBytes(name, namespace, task, options);
    if (queue == null) {
      return QUEUE_BYTES + GROUP_BYTES + described;
    }
    var now = queue.charge;
    long moreForEachCursor = (long) now.cursorBytes(options) - now.cursorBytes;
    return described - now.describedBytes + now.possibleCursors(0) * moreForEachCursor;
  }

  private static long describedBytes(
      String name, String namespace, String task, QueueOptions options) {
    var sqs = options.sqs();
    long moves = sqs == null ? 0 : (long) sqs.moves().size() * SQS_MOVE_BYTES;
    return bytesOf(name)
        + bytesOf(namespace)
        + bytesOf(task)
        + ofSqs(sqs)
        + moves
        + ofTarget(options.target());
  }

  /** What an HTTP endpoint that gets the messages takes, with its longest error; 0 for null. */
  private static long ofTarget(Target target) {
    if (target == null) {
      return 0;
    }
    var settings = target.settings();
    long names = settings.headerNames().stream().mapToLong(QueueCharge::bytesOf).sum();
    return TARGET_BYTES + bytesOf(settings.url()) + bytesOf(settings.sealed()) + names;
  }

  private int cursorBytes(QueueOptions options) {
    boolean hasOnlySpans = options.deliveryFor(queue.jobsGroups == 0 ? SPAN : JOBS) == SPAN;
    return hasOnlySpans ? SPAN_CURSOR_BYTES : MESSAGE_CURSOR_BYTES;
  }

  public static long ofSqs(SqsOptions sqs) {
    return sqs == null ? 0 : SQS_BYTES + bytesOf(sqs.attributes()) + bytesOf(sqs.tags());
  }

  /** What a new partition adds to a queue, which is null while it does not exist. */
  public static long ofPartition(Queue queue, String name) {
    long cursorsBytes =
        queue == null
            ? SPAN_CURSOR_BYTES
            : (long) Math.max(1, queue.charge.registeredGroups) * queue.charge.cursorBytes;
    return PARTITION_BYTES + bytesOf(name) + cursorsBytes;
  }

  /** The added bytes if a group, which may be new, subscribes to all partitions. */
  public long ofRegistering(String groupName) {
    var group = queue.groups.get(groupName);
    // The first subscriber's cursors are the prepaid ones.
    boolean isPaid = (group != null && group.isRegistered()) || registeredGroups == 0;
    return ofGroup(groupName) + (isPaid ? 0 : (long) queue.partitions.size() * cursorBytes);
  }

  /** The added bytes if a group, which may be new, gets some cursors. */
  public long ofCursors(String groupName, long more) {
    var group = queue.groups.get(groupName);
    if (group != null && group.isRegistered()) {
      return 0; // Its cursors are prepaid or potential already.
    }
    return ofGroup(groupName) + (possibleCursors(more) - possibleCursors(0)) * cursorBytes;
  }

  private long ofGroup(String name) {
    boolean isPaid = queue.groups.isEmpty() || queue.groups.containsKey(name);
    return isPaid ? 0 : GROUP_BYTES + bytesOf(name);
  }

  void chargeSettings() {
    describedBytes = describedBytes(queue.key.name(), queue.namespace, queue.task, queue.options);
    boolean isCopy = !queue.jobsOptions.equals(queue.options);
    optionsCopyBytes = isCopy ? OPTIONS_BYTES + ofTarget(queue.options.target()) : 0;
    cursorBytes = cursorBytes(queue.options);
    update();
  }

  /** Counts a partition that the queue has gained (1) or lost (-1). */
  void count(Partition partition, int sign) {
    nameBytes += sign * bytesOf(partition.name);
    for (var cursor : partition.cursors()) {
      addCursors(cursor.group, sign);
    }
    update();
  }

  /** Counts a group that the queue has gained (1) or lost (-1). */
  void count(Group group, int sign) {
    nameBytes += sign * bytesOf(group.name);
    registeredGroups += group.isRegistered() ? sign : 0;
    update();
  }

  public void countSubscriber(Group group) {
    byNameCursors = Counts.add(byNameCursors, -group.cursorCount(), "pinned cursors");
    registeredGroups++;
    update();
  }

  void addCursors(Group group, int more) {
    byNameCursors = Counts.add(byNameCursors, group.isRegistered() ? 0 : more, "pinned cursors");
    cursors = Counts.add(cursors, more, "a queue's cursors");
    update();
  }

  public void addHeldBytes(long moreBytes) {
    if (moreBytes != 0) {
      heldBytes = Counts.add(heldBytes, moreBytes, "bytes that cursors hold");
      update();
    }
  }

  /**
   * Whether a pop may lease more of the queue's messages. Span leases go on until the memory for
   * all queues is overdrawn by a tenth; {@code OpenBudget} bounds the leases of jobs instead.
   */
  public boolean admitsLeases(String group) {
    return heldBytes <= SPAN_LEASES_BYTES_MIN
        || queue.optionsOf(group).delivery() != SPAN
        || (accounting.admitsOverdraft(/* bytes= */ 1)
            && !queue.activity.hasTooManyLeases(queue.groups.get(group)));
  }

  /** Whether the tenant has memory left for another partition. */
  public boolean isWithinShare() {
    return accounting.admits(queue.tenant(), PARTITION_BYTES);
  }

  /** Whether cursors may be created that no pop needs yet: memory is not far overdrawn. */
  public boolean admitsSpareCursors() {
    return !accounting.isExceeded();
  }

  /** Whether the tenant may keep more idle partitions in memory than each queue is granted. */
  public boolean hasMemoryToSpare() {
    return accounting.hasMemoryToSpare(queue.tenant());
  }

  /** Whether over half of the memory for all queues is taken, with the tenant's potential. */
  public boolean isMemoryShort() {
    return accounting.isShort(queue.tenant());
  }

  /** Refunds all, for a queue that leaves memory. Later changes of the queue don't count. */
  public void release() {
    released = true;
    update();
  }

  public boolean isReleased() {
    return released;
  }

  public long bytes() {
    return chargedBytes;
  }

  /** Recomputes the potential, charged and (for metrics) prepaid bytes, and reports each change. */
  public void update() {
    long chargedCursors = Math.max(queue.partitions.size(), cursors);
    long spareCursors = Math.max(0, possibleCursors(0) - chargedCursors);
    long potential = released ? 0 : spareCursors * cursorBytes;
    if (potential != potentialBytes) {
      accounting.addPotential(queue.tenant(), potential - potentialBytes);
      potentialBytes = potential;
    }
    long bytes =
        released
            ? 0
            : QUEUE_BYTES
                + describedBytes
                + optionsCopyBytes
                + nameBytes
                + (long) Math.max(1, queue.groups.size()) * GROUP_BYTES
                + (long) queue.partitions.size() * PARTITION_BYTES
                + chargedCursors * cursorBytes
                + heldBytes;
    accounting.charge(queue.tenant(), bytes - chargedBytes);
    chargedBytes = bytes;
    long prepaid = released ? 0 : (chargedCursors - cursors) * cursorBytes;
    if (prepaid != prepaidBytes) {
      accounting.prepaidBytes.addAndGet(prepaid - prepaidBytes);
      prepaidBytes = prepaid;
    }
  }

  /**
   * The cursors that the queue has once each subscriber has one in every partition in memory, and
   * other groups have got {@code moreByName} more; at least one for each partition.
   */
  private long possibleCursors(long moreByName) {
    long partitions = queue.partitions.size();
    return Math.max(partitions, partitions * registeredGroups + byNameCursors + moreByName);
  }

  private static long bytesOf(Map<String, String> pairs) {
    return pairs.entrySet().stream()
        .mapToLong(pair -> SQS_PAIR_BYTES + bytesOf(pair.getKey()) + bytesOf(pair.getValue()))
        .sum();
  }

  /** A string takes one byte for each character, and two once a character is beyond Latin-1. */
  private static long bytesOf(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > 0xFF) {
        return 2L * text.length();
      }
    }
    return text.length();
  }
}
