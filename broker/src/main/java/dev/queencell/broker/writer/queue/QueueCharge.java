package dev.queencell.broker.writer.queue;

import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.store.SqsOptions;
import dev.queencell.broker.store.Target;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.platform.Counts;
import java.util.Map;

/**
 * Estimates the heap of one queue, and charges it to its tenant. That covers its partitions, groups
 * and cursors (group positions), and what those <em>hold</em>: range leases, uncompleted messages
 * and rate limiters.
 *
 * <p>A partition is charged for its first cursor in advance, and a queue for its first group.
 * Further cursors are charged when they are created, and until then only limit the tenant's growth.
 * A subscribed group is never refused a cursor, so it can always consume.
 */
public final class QueueCharge {
  public static final int QUEUE_BYTES = 1_000;
  public static final int GROUP_BYTES = 800;
  public static final int PARTITION_BYTES = 290;
  public static final int SPAN_CURSOR_BYTES = 100;

  /** An open message in memory, without its lease. */
  public static final int OPEN_MESSAGE_BYTES = 300;

  /** A cursor's deferred messages, with a first row, a small bitmap and the cursor's wakeup. */
  public static final int DEFERRED_BYTES = 750;

  private static final int MESSAGE_CURSOR_BYTES = 300;
  private static final int SQS_BYTES = 300;

  /** A queue's span leases may take this much, however full the memory is. */
  private static final int SPAN_LEASES_BYTES_MIN = 64 * 1024;

  /** An attribute or a tag, without its texts. */
  private static final int SQS_PAIR_BYTES = 100;

  private static final int TARGET_BYTES = 512 + 2 * Target.ERROR_CHARS_MAX;
  private static final int SQS_MOVE_BYTES = 250;

  private final Queue queue;
  private final MemoryAccounting accounting;
  private long describedBytes;
  private long nameBytes;
  private int cursorBytes;
  private int registeredGroups;
  private long cursors;

  /** The cursors of the groups without a subscription, which only pop by name. */
  private long byNameCursors;

  private long heldBytes;
  private long chargedBytes;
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

  /** The added bytes if a queue, which may be awaited or null, is created or changed like this. */
  public static long ofConfiguring(
      Queue queue, String name, String namespace, String task, QueueOptions options) {
    long described = describedBytes(name, namespace, task, options);
    if (queue == null) {
      return QUEUE_BYTES + GROUP_BYTES + described;
    }
    var now = queue.charge;
    long perCursor = (long) cursorBytes(options) - now.cursorBytes;
    return described - now.describedBytes + now.possibleCursors(0) * perCursor;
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

  /** What a target takes, with the longest error that it may get; 0 for null. */
  private static long ofTarget(Target target) {
    if (target == null) {
      return 0;
    }
    var settings = target.settings();
    long names = settings.headerNames().stream().mapToLong(QueueCharge::bytesOf).sum();
    return TARGET_BYTES + bytesOf(settings.url()) + bytesOf(settings.sealed()) + names;
  }

  private static int cursorBytes(QueueOptions options) {
    return options.leasesSpans() ? SPAN_CURSOR_BYTES : MESSAGE_CURSOR_BYTES;
  }

  /** What the SQS attributes and tags of a queue take; 0 for null. */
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
    boolean isPaid = (group != null && group.isRegistered()) || registeredGroups == 0;
    return ofGroup(groupName) + (isPaid ? 0 : (long) queue.partitions.size() * cursorBytes);
  }

  /** The added bytes if a group, which may be new, gets some cursors. */
  public long ofCursors(String groupName, long more) {
    var group = queue.groups.get(groupName);
    if (group != null && group.isRegistered()) {
      return 0;
    }
    return ofGroup(groupName) + (possibleCursors(more) - possibleCursors(0)) * cursorBytes;
  }

  private long ofGroup(String name) {
    boolean isPaid = queue.groups.isEmpty() || queue.groups.containsKey(name);
    return isPaid ? 0 : GROUP_BYTES + bytesOf(name);
  }

  /** Updates the charge for the queue's options, namespace and task. */
  void described() {
    describedBytes = describedBytes(queue.key.name(), queue.namespace, queue.task, queue.options);
    cursorBytes = cursorBytes(queue.options);
    update();
  }

  /** Counts a partition that the queue has got (1) or lost (-1). */
  void count(Partition partition, int sign) {
    nameBytes += sign * bytesOf(partition.name);
    for (var cursor : partition.cursors()) {
      addCursors(cursor.group, sign);
    }
    update();
  }

  /** Counts a group that the queue has got (1) or lost (-1). */
  void count(Group group, int sign) {
    nameBytes += sign * bytesOf(group.name);
    registeredGroups += group.isRegistered() ? sign : 0;
    update();
  }

  public void registered(Group group) {
    byNameCursors = Counts.add(byNameCursors, -group.cursorCount(), "pinned cursors");
    registeredGroups++;
    update();
  }

  void addCursors(Group group, int more) {
    byNameCursors = Counts.add(byNameCursors, group.isRegistered() ? 0 : more, "pinned cursors");
    cursors = Counts.add(cursors, more, "a queue's cursors");
    update();
  }

  /** Counts heap that a cursor holds; less for a negative number. */
  public void hold(long moreBytes) {
    if (moreBytes != 0) {
      heldBytes = Counts.add(heldBytes, moreBytes, "bytes that cursors hold");
      update();
    }
  }

  /**
   * Whether a pop may lease more of the queue's messages. Span leases may use up the overdraft;
   * {@code OpenBudget} bounds the other leases.
   */
  public boolean admitsLeases(String group) {
    return heldBytes <= SPAN_LEASES_BYTES_MIN
        || !queue.options.leasesSpans()
        || (accounting.admitsOverdraft(1)
            && !queue.activity.hasTooManyLeases(queue.groups.get(group)));
  }

  /** Whether the tenant holds less than the {@link MemoryAccounting} would let it grow to. */
  public boolean isWithinShare() {
    return accounting.admits(queue.key.tenant(), PARTITION_BYTES);
  }

  /** Whether cursors may be created that no pop needs yet. */
  public boolean admitsSpareCursors() {
    return !accounting.isExceeded();
  }

  public boolean admitsExtraPartitions() {
    return accounting.admitsExtraPartitions(queue.key.tenant());
  }

  public boolean isMemoryShort() {
    return accounting.isShort(queue.key.tenant());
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

  /** Brings the {@link MemoryAccounting} up to date with the queue. */
  public void update() {
    long chargedCursors = Math.max(queue.partitions.size(), cursors);
    long spareCursors = Math.max(0, possibleCursors(0) - chargedCursors);
    long potential = released ? 0 : spareCursors * cursorBytes;
    if (potential != potentialBytes) {
      accounting.addPotential(queue.key.tenant(), potential - potentialBytes);
      potentialBytes = potential;
    }
    long bytes =
        released
            ? 0
            : QUEUE_BYTES
                + describedBytes
                + nameBytes
                + (long) Math.max(1, queue.groups.size()) * GROUP_BYTES
                + (long) queue.partitions.size() * PARTITION_BYTES
                + chargedCursors * cursorBytes
                + heldBytes;
    accounting.charge(queue.key.tenant(), bytes - chargedBytes);
    chargedBytes = bytes;
    long prepaid = released ? 0 : (chargedCursors - cursors) * cursorBytes;
    if (prepaid != prepaidBytes) {
      accounting.prepaidBytes.addAndGet(prepaid - prepaidBytes);
      prepaidBytes = prepaid;
    }
  }

  /**
   * The cursors that the queue has once each subscriber has one in every partition in memory, with
   * some more of groups that pop by name; at least one for each partition.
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
