package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.features.ephemeral.Subscription.Delivery;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * One ephemeral (in-memory) queue: its messages, oldest first, and its consumer groups. A message
 * stays until every group has completed it, or until it is dropped; a queue without groups keeps
 * everything for the first one. The caller passes the time, in nanoseconds from 0. Guarded by the
 * lock of {@link EphemeralQueues}.
 */
final class EphemeralQueue {
  /** An unused group is removed after this time, as is an empty, undeclared queue. */
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(300);

  /** Heap of the objects around the payloads, rounded up. */
  private static final int QUEUE_BYTES = 2_048;

  private static final int GROUP_BYTES = 2_048;
  private static final int MESSAGE_BYTES = 192;
  private static final int DELIVERY_BYTES = 192;

  private static final int GROUPS_MAX = 1_024;

  /** A pop ends after the payload that reaches this size. */
  private static final int POP_BYTES_MAX = 4 * 1024 * 1024;

  /** A message in an ephemeral queue, with the number of groups that have yet to complete it. */
  static final class Message {
    final long number;
    final String partition;
    final byte[] payload;
    private final long pushedNanos;
    private int groupsLeft;

    private Message(long number, String partition, byte[] payload, long pushedNanos) {
      this.number = number;
      this.partition = partition;
      this.payload = payload;
      this.pushedNanos = pushedNanos;
    }
  }

  record Popped(Message message, int attempts) {}

  /** Why an ephemeral queue drops a message: its size limits, its TTL, or the retry limit. */
  enum Drop {
    BOUNDS,
    TTL,
    RETRY;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  final SequencedMap<Long, Message> messages = new LinkedHashMap<>();
  final Map<String, Subscription> groups = new TreeMap<>();
  final Map<Drop, Long> drops = new EnumMap<>(Drop.class);
  Options options = Options.DEFAULTS;
  boolean declared;
  long payloadBytes;

  private final Consumer<Drop> dropped;
  private long nextNumber;
  private long nameBytes;
  private long deliveries;
  private long usedNanos;

  EphemeralQueue(long now, Consumer<Drop> dropped) {
    this.dropped = dropped;
    this.usedNanos = now;
    // Numbers start at the time, which is above those of a deleted queue of the same name:
    // a push takes more than a nanosecond.
    this.nextNumber = now;
  }

  long heapBytes() {
    return heapBytes(groups.size(), messages.size(), payloadBytes + nameBytes, deliveries);
  }

  /**
   * The heap of the first group is counted from the start, so that a tenant without capacity can
   * still drain its queues.
   */
  private static long heapBytes(long groups, long messages, long bytes, long deliveries) {
    return QUEUE_BYTES
        + Math.max(1, groups) * GROUP_BYTES
        + bytes
        + messages * MESSAGE_BYTES
        + Math.max(messages, deliveries) * DELIVERY_BYTES;
  }

  /**
   * Appends all payloads or none.
   *
   * @param capacity throws when the queue may not grow by the given bytes of heap
   */
  void push(String partition, List<byte[]> payloads, long now, LongConsumer capacity) {
    var sizes = payloads.stream().mapToLong(payload -> payload.length).summaryStatistics();
    long length = messages.size() + sizes.getCount();
    long bytes = payloadBytes + sizes.getSum();
    if (sizes.getCount() > 0
        && (options.dropsOldest() ? isOver(1, sizes.getMax()) : isOver(length, bytes))) {
      throw new HttpProblem(
          429,
          "the queue holds at most %d messages and %d bytes"
              .formatted(options.maxLength(), options.maxBytes()),
          "queue_full",
          1);
    }
    long kept = Math.min(length, options.maxLength());
    long keptBytes =
        Math.min(bytes, options.maxBytes()) + nameBytes + sizes.getCount() * nameBytes(partition);
    long keptDeliveries =
        Math.min(deliveries + sizes.getCount() * groups.size(), kept * groups.size());
    capacity.accept(heapBytes(groups.size(), kept, keptBytes, keptDeliveries) - heapBytes());
    usedNanos = now;
    for (var payload : survivors(payloads, sizes.getSum())) {
      var message = new Message(nextNumber++, partition, payload, now);
      messages.put(message.number, message);
      payloadBytes += payload.length;
      nameBytes += nameBytes(partition);
      groups.values().forEach(group -> offer(group, message));
      while (isOver(messages.size(), payloadBytes)) {
        dropOldest();
        count(Drop.BOUNDS);
      }
    }
  }

  /**
   * The last payloads of a push that fit the queue's bounds. The earlier ones are dropped, and
   * never offered to a group.
   */
  private List<byte[]> survivors(List<byte[]> payloads, long totalBytes) {
    int first = 0;
    for (long bytes = totalBytes; isOver(payloads.size() - first, bytes); first++) {
      bytes -= payloads.get(first).length;
      count(Drop.BOUNDS);
    }
    while (first > 0 && !messages.isEmpty()) {
      dropOldest();
      count(Drop.BOUNDS);
    }
    for (var group : groups.values()) {
      group.skipped += first;
    }
    return payloads.subList(first, payloads.size());
  }

  private static long nameBytes(String partition) {
    return 2L * partition.length();
  }

  private boolean isOver(long length, long bytes) {
    return length > options.maxLength() || bytes > options.maxBytes();
  }

  private void offer(Subscription group, Message message) {
    message.groupsLeft++;
    deliveries++;
    group.offer(new Delivery(message.number, message.partition));
  }

  /** A group; a new one starts at the oldest message that is kept. */
  Subscription subscribe(String name, long now, LongConsumer capacity) {
    var group = groups.get(name);
    if (group == null) {
      if (groups.size() == GROUPS_MAX) {
        throw new HttpProblem(
            403, "a queue has at most " + GROUPS_MAX + " groups", "ephemeral_quota_exceeded");
      }
      capacity.accept(groups.isEmpty() ? 0 : GROUP_BYTES + (long) messages.size() * DELIVERY_BYTES);
      group = new Subscription();
      groups.put(name, group);
      for (var message : messages.values()) {
        offer(group, message);
      }
    }
    use(group, now);
    return group;
  }

  private void use(Subscription group, long now) {
    usedNanos = now;
    group.usedNanos = now;
    endLeases(group, now);
  }

  List<Popped> take(Subscription group, List<Delivery> due, boolean autoAck, long now) {
    var taken = new ArrayList<Popped>();
    long bytes = 0;
    for (var delivery : due) {
      var message = messages.get(delivery.number);
      group.lease(delivery, now + TimeUnit.SECONDS.toNanos(options.leaseSeconds()));
      taken.add(new Popped(message, delivery.attempts));
      if (autoAck) {
        complete(group, delivery.number);
      }
      bytes += message.payload.length;
      if (bytes >= POP_BYTES_MAX) {
        break;
      }
    }
    return taken;
  }

  /** Ends the lease of one delivery of a message; false when the group has no such lease. */
  boolean acknowledge(String name, long number, int attempt, boolean completed, long now) {
    var group = groups.get(name);
    if (group == null) {
      return false;
    }
    use(group, now);
    var delivery = group.leased(number);
    if (delivery == null || delivery.attempts != attempt) {
      return false;
    }
    if (completed) {
      complete(group, number);
    } else {
      fail(group, delivery);
    }
    return true;
  }

  private void complete(Subscription group, long number) {
    group.remove(number);
    deliveries--;
    var message = messages.get(number);
    if (--message.groupsLeft == 0) {
      remove(message);
    }
  }

  private void fail(Subscription group, Delivery delivery) {
    if (delivery.attempts > options.retryLimit()) {
      complete(group, delivery.number);
      group.skipped++;
      count(Drop.RETRY);
    } else {
      group.offer(delivery);
    }
  }

  private void endLeases(Subscription group, long now) {
    while (group.nextLeaseEndNanos() <= now) {
      fail(group, group.nextToEnd());
    }
  }

  /** Drops the messages that are older than {@code ttlSeconds}. */
  void expire(long now) {
    long ttlNanos = TimeUnit.SECONDS.toNanos(options.ttlSeconds());
    while (ttlNanos > 0 && !messages.isEmpty() && now - oldest().pushedNanos >= ttlNanos) {
      dropOldest();
      count(Drop.TTL);
    }
  }

  /** Expires leases, messages and idle groups; true when the queue itself may be deleted. */
  boolean sweep(long now) {
    expire(now);
    for (var each = groups.values().iterator(); each.hasNext(); ) {
      var group = each.next();
      endLeases(group, now);
      if (!group.isBusy() && now - group.usedNanos >= IDLE_NANOS) {
        each.remove();
        forget(group);
      }
    }
    return !declared && messages.isEmpty() && groups.isEmpty() && now - usedNanos >= IDLE_NANOS;
  }

  /** Removes a group. The messages of the last group stay for the next one. */
  private void forget(Subscription group) {
    if (groups.isEmpty()) {
      deliveries = 0;
      messages.values().forEach(message -> message.groupsLeft = 0);
    } else {
      List.copyOf(group.pending()).forEach(number -> complete(group, number));
    }
  }

  /** Drops all messages, and returns how many. */
  int reset() {
    int count = messages.size();
    while (!messages.isEmpty()) {
      dropOldest();
    }
    return count;
  }

  private Message oldest() {
    return messages.firstEntry().getValue();
  }

  private void dropOldest() {
    var message = oldest();
    groups.values().forEach(group -> group.skipped += group.remove(message.number) ? 1 : 0);
    deliveries -= message.groupsLeft;
    remove(message);
  }

  private void remove(Message message) {
    messages.remove(message.number);
    payloadBytes -= message.payload.length;
    nameBytes -= nameBytes(message.partition);
  }

  private void count(Drop why) {
    drops.merge(why, 1L, Long::sum);
    dropped.accept(why);
  }
}
