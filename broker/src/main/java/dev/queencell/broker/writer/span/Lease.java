package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * One consumer's exclusive hold, until a deadline, on a partition's messages after its group's
 * position, up to {@link #end}. It has their keys, so that an acknowledgement finds its offset
 * without a read; after a crash they must be read back first. The deadline is monotonic: a jump of
 * the wall clock neither shortens nor prolongs it.
 *
 * <p>A consumer may acknowledge each message in a transaction of its own. If that of message 2
 * comes first, it completes 1 too, yet that of 1 must still commit, exactly once. So a lease notes
 * which messages have had a transaction, and may be kept after its end for those still to come.
 */
public final class Lease {
  /** Above so many messages, a map from keys to offsets is cheaper than a scan. */
  private static final int SCAN_MAX = 64;

  // Estimated heap of a lease with its wakeup, of a message's key and offset, and of its map entry.
  private static final int OWN_BYTES = 150;
  private static final int MESSAGE_BYTES = 3 * Long.BYTES;
  private static final int MAPPED_BYTES = 72;

  /** The heap of a lease that {@link EndedLeases} keeps, beside its messages. */
  private static final int ENDED_BYTES = 512;

  final UUID id;
  final long end; // The last leased offset; -1 for a claim.
  long deadlineNanos;
  Wakeups.Wakeup<Runnable> wakeup; // Expires the lease; once it has ended, forgets it.

  int chargedBytes; // The heapBytes() that the tenant has been charged.

  Caller holder; // Who popped; null after a crash.

  /** Only in memory so far, which {@code leaseDurability=relaxed} allows for a short time. */
  boolean unwritten;

  /** Which pop took it, since clients may give several pops one lease id; 0 after a crash. */
  long popNumber;

  /** The highest offset that acknowledgements have completed during this lease; -1 for none. */
  long completed = -1;

  /** A message was completed only by a later one's acknowledgement; see {@link LateAcks}. */
  boolean skips;

  /** Bit {@code end - offset} is set once a transaction has acknowledged that message; or null. */
  private BitSet transacted;

  private long[] keys; // Two longs for each message; null until they are indexed or restored.
  private long[] offsets; // Of the same messages, ascending.
  private int count;
  private Map<TransactionKey, Integer> firstIndex; // Built by the first find() in a large lease.

  public Lease(UUID id, long end, long deadlineNanos) {
    this.id = id;
    this.end = end;
    this.deadlineNanos = deadlineNanos;
  }

  /** A lease without messages; see {@link StreamClaims}. */
  static Lease ofClaim(UUID id, long deadlineNanos) {
    var claim = new Lease(id, /* end= */ -1, deadlineNanos);
    claim.indexKeys(List.of());
    return claim;
  }

  boolean isClaim() {
    return end < 0;
  }

  boolean isLive(long nanoTime) {
    return deadlineNanos - nanoTime > 0;
  }

  boolean hasKeys() {
    return keys != null;
  }

  /** Call this once, with the leased messages in order. */
  public void indexKeys(List<Run> runs) {
    int total = 0;
    for (var run : runs) {
      total += run.count();
    }
    keys = new long[2 * total];
    offsets = new long[total];
    for (var run : runs) {
      var frame = new Frames.Reader(run.frames());
      frame.skip(run.skip());
      for (int i = 0; i < run.count(); i++) {
        frame.next();
        var key = TransactionKey.of(frame);
        keys[2 * count] = key.high();
        keys[2 * count + 1] = key.low();
        offsets[count++] = run.firstOffset() + i;
      }
    }
  }

  void markTransacted(long offset) {
    if (count > 0 && offset >= offsets[0] && offset <= end) {
      transacted = transacted == null ? new BitSet() : transacted;
      transacted.set((int) (end - offset));
    }
  }

  boolean isTransacted(long offset) {
    return transacted != null && transacted.get((int) (end - offset));
  }

  boolean hasTransactions() {
    return transacted != null;
  }

  /** Whether a message that counts as completed has had no transaction, and may still get one. */
  boolean awaitsTransactions() {
    return skips
        && (transacted == null
            || transacted.nextClearBit((int) (end - completed)) <= end - offsets[0]);
  }

  int heapBytes() {
    return OWN_BYTES + count * (MESSAGE_BYTES + (firstIndex == null ? 0 : MAPPED_BYTES));
  }

  /** Drops what only a live lease needs; returns the bytes of heap that remain. */
  long shrink() {
    firstIndex = null;
    holder = null;
    return ENDED_BYTES + (long) MESSAGE_BYTES * count;
  }

  long[] offsetsAbove(long committed) {
    return Arrays.stream(offsets).filter(offset -> offset > committed).toArray();
  }

  /** How many leased messages lie above {@code from}, up to and with {@code to}. */
  int countBetween(long from, long to) {
    int between = 0;
    for (int i = 0; i < count; i++) {
      between += offsets[i] > from && offsets[i] <= to ? 1 : 0;
    }
    return between;
  }

  /** The leased offsets of each of these keys, in order; the completed ones too. */
  Map<TransactionKey, List<Long>> offsetsOf(Set<TransactionKey> wanted) {
    var found = new HashMap<TransactionKey, List<Long>>();
    for (int i = 0; i < count; i++) {
      var key = new TransactionKey(keys[2 * i], keys[2 * i + 1]);
      if (wanted.contains(key)) {
        found.computeIfAbsent(key, none -> new ArrayList<>()).add(offsets[i]);
      }
    }
    return found;
  }

  /**
   * Finds the offsets of keys that name the next leased messages above {@code committed} in their
   * order, as most acknowledgements do. False for any other keys; {@code into} is then unchanged.
   */
  public boolean findInOrder(TransactionKey[] wanted, long committed, long[] into) {
    int found = Arrays.binarySearch(offsets, committed + 1);
    int firstAbove = found < 0 ? -found - 1 : found;
    if (wanted.length > count - firstAbove) {
      return false;
    }
    for (int i = 0; i < wanted.length; i++) {
      if (!matches(firstAbove + i, wanted[i])) {
        return false;
      }
    }
    System.arraycopy(offsets, firstAbove, into, 0, wanted.length);
    return true;
  }

  /** The smallest leased offset above {@code committed} with this key; -1 when there is none. */
  public long find(TransactionKey key, long committed) {
    if (count <= SCAN_MAX) {
      return scan(key, committed, 0);
    }
    if (firstIndex == null) {
      firstIndex = HashMap.newHashMap(count);
      for (int i = 0; i < count; i++) {
        firstIndex.putIfAbsent(new TransactionKey(keys[2 * i], keys[2 * i + 1]), i);
      }
    }
    var first = firstIndex.get(key);
    return first == null ? -1 : scan(key, committed, first);
  }

  private long scan(TransactionKey key, long committed, int from) {
    for (int i = from; i < count; i++) {
      if (offsets[i] > committed && matches(i, key)) {
        return offsets[i];
      }
    }
    return -1;
  }

  private boolean matches(int index, TransactionKey key) {
    return keys[2 * index] == key.high() && keys[2 * index + 1] == key.low();
  }

  /** Saves all but id, end and deadline, for when the tenant leaves memory; a stored format. */
  void save(StateOutput out) {
    out.optional(holder, out::caller).number(popNumber).number(completed).flag(skips);
    out.optional(transacted, bits -> out.bytes(bits.toByteArray()));
    out.optional(keys, out::numbers).optional(offsets, out::numbers);
  }

  Lease restore(StateInput in) {
    holder = in.optional(in::caller);
    popNumber = in.number();
    completed = in.number();
    skips = in.flag();
    transacted = in.optional(() -> BitSet.valueOf(in.bytes()));
    keys = in.optional(in::numbers);
    offsets = in.optional(in::numbers);
    count = offsets == null ? 0 : offsets.length;
    return this;
  }
}
