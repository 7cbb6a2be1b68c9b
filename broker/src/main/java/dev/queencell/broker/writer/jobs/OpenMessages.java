package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.writer.queue.QueueCharge;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The uncompleted messages of a consumer group in one partition that are in memory, indexed by
 * offset, transaction id (key), lease, state and due time. A lookup or change costs the logarithm
 * of their number, even if they are far apart or share one key. To <em>list</em> a message is to
 * enter it into the sets of its state. Searches compare with a made-up message, a <em>probe</em>.
 */
final class OpenMessages {
  /** Shared by all cursors without open messages; nothing is ever added to it. */
  static final OpenMessages NONE = new OpenMessages();

  /** The heap of the empty trees, and of the cursor's wakeup. */
  private static final int OWN_BYTES = 480;

  private static final TransactionKey LOWEST_KEY =
      new TransactionKey(Long.MIN_VALUE, Long.MIN_VALUE);

  private final TreeMap<Long, OpenMessage> byOffset = new TreeMap<>();
  private final TreeSet<OpenMessage> byKey = new TreeSet<>(OpenMessages::byKey);
  final TreeSet<OpenMessage> leased = new TreeSet<>(OpenMessages::byLease);

  private final TreeSet<OpenMessage> deadlines = new TreeSet<>(OpenMessages::byDueTime); // Leased.
  final TreeSet<OpenMessage> waiting = new TreeSet<>(OpenMessages::byDueTime);
  final TreeSet<OpenMessage> visible = new TreeSet<>(OpenMessages::returnedLast);
  final TreeSet<OpenMessage> spent = new TreeSet<>(OpenMessages::byOffset);

  private int cut; // The leased messages whose calls were cut.

  private static int byOffset(OpenMessage a, OpenMessage b) {
    return Long.compare(a.offset, b.offset);
  }

  private static int returnedLast(OpenMessage a, OpenMessage b) {
    return a.returned == b.returned ? byOffset(a, b) : Boolean.compare(a.returned, b.returned);
  }

  private static int byDueTime(OpenMessage a, OpenMessage b) {
    return a.dueMicros == b.dueMicros ? byOffset(a, b) : Long.compare(a.dueMicros, b.dueMicros);
  }

  private static int byKey(OpenMessage a, OpenMessage b) {
    if (a.keyHigh != b.keyHigh) {
      return Long.compare(a.keyHigh, b.keyHigh);
    }
    return a.keyLow == b.keyLow ? byOffset(a, b) : Long.compare(a.keyLow, b.keyLow);
  }

  private static int byLease(OpenMessage a, OpenMessage b) {
    int order = a.leaseId.compareTo(b.leaseId);
    return order == 0 ? byKey(a, b) : order;
  }

  Set<Long> below(long offset) {
    return byOffset.headMap(offset).keySet();
  }

  /** Adds a message; call {@link #list} for it next. */
  void add(OpenMessage message) {
    byOffset.put(message.offset, message);
    byKey.add(message);
  }

  /** Removes a message; call {@link #unlist} for it first. */
  void remove(OpenMessage message) {
    byOffset.remove(message.offset);
    byKey.remove(message);
  }

  void list(OpenMessage message) {
    message.returned = message.leasedAtMicros != 0; // Fixed while listed, since a set sorts by it.
    setOf(message).add(message);
    if (message.state() == OpenMessage.State.LEASED) {
      leased.add(message);
      cut += message.isCut() ? 1 : 0;
    }
  }

  /** Takes a message out of the sets of its state, before state, lease or due time change. */
  void unlist(OpenMessage message) {
    setOf(message).remove(message);
    if (message.state() == OpenMessage.State.LEASED) {
      leased.remove(message);
      cut -= message.isCut() ? 1 : 0;
    }
  }

  private Collection<OpenMessage> setOf(OpenMessage message) {
    return switch (message.state()) {
      case LEASED -> deadlines;
      case WAITING -> waiting;
      case VISIBLE -> visible;
      case SPENT -> spent;
      case NEW, CLOSED -> throw new IllegalStateException(message.offset + " is not open");
    };
  }

  int size() {
    return byOffset.size();
  }

  int cut() {
    return cut;
  }

  long heapBytes() {
    return size() == 0 ? 0 : OWN_BYTES + (long) size() * QueueCharge.OPEN_MESSAGE_BYTES;
  }

  Collection<OpenMessage> all() {
    return byOffset.values();
  }

  /** The first visible offset of a kind from one on; {@link Long#MAX_VALUE} for none. */
  long visibleFrom(long offset, boolean returned) {
    if (visible.isEmpty()) {
      return Long.MAX_VALUE;
    }
    var probe = new OpenMessage(offset, LOWEST_KEY, 0);
    probe.returned = returned;
    var found = visible.ceiling(probe);
    return found != null && found.returned == returned ? found.offset : Long.MAX_VALUE;
  }

  OpenMessage at(long offset) {
    return byOffset.get(offset);
  }

  /** The first message above an offset, or null. */
  OpenMessage after(long offset) {
    var entry = byOffset.higherEntry(offset);
    return entry == null ? null : entry.getValue();
  }

  /** The leased or waiting message that is due first, or null. */
  OpenMessage nextDue() {
    var lease = deadlines.isEmpty() ? null : deadlines.first();
    return waiting.isEmpty() || (lease != null && byDueTime(lease, waiting.first()) < 0)
        ? lease
        : waiting.first();
  }

  /** The first message above an offset that has a transaction key, or null. */
  OpenMessage withKey(TransactionKey key, long above) {
    var found = byKey.higher(new OpenMessage(above, key, 0));
    return found != null && found.hasKey(key) ? found : null;
  }

  /** The first message of a lease above an offset that has a transaction key, or null. */
  OpenMessage withKey(UUID leaseId, TransactionKey key, long above) {
    var found = leasedAfter(leaseId, key, above);
    return found != null && found.hasKey(key) ? found : null;
  }

  /** Some message of a lease, or null. */
  OpenMessage anyOf(UUID leaseId) {
    return leasedAfter(leaseId, LOWEST_KEY, -1);
  }

  /** The messages of a lease, or of all leases for null; a copy. */
  List<OpenMessage> of(UUID leaseId) {
    if (leaseId == null) {
      return new ArrayList<>(leased);
    }
    var messages = new ArrayList<OpenMessage>();
    for (var each = anyOf(leaseId);
        each != null && each.leaseId.equals(leaseId);
        each = leased.higher(each)) {
      messages.add(each);
    }
    return messages;
  }

  private OpenMessage leasedAfter(UUID leaseId, TransactionKey key, long above) {
    var probe = new OpenMessage(above, key, 0);
    probe.leaseId = leaseId;
    var found = leased.higher(probe);
    return found != null && found.leaseId.equals(leaseId) ? found : null;
  }
}
