package dev.queencell.broker.engine.rule;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.security.SecureRandom;

/**
 * A hash-indexed ring buffer of a partition's newest deduplication keys, in two primitive arrays
 * without an object per key. The rank of a key is its distance from the oldest.
 *
 * <p>Keys are numbered in insertion order. Each hash chain runs from its newest key to older ones,
 * and ends at the first number that has left the ring, so removing the oldest key needs no
 * unlinking. Used by one thread.
 */
final class RecentKeys {
  /** Heap of a slot in the ring. */
  static final int SLOT_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;

  /** Capacities are 2 below a power of two: with its header an array then fills regions of G1. */
  private static final int CAPACITY_MIN = 2;

  /** Seeded, because clients choose the keys. */
  private static final Hasher64 HASH = Hashing.komihash5_0(new SecureRandom().nextLong());

  /** For each slot: the two halves of a key, its offset and its time. */
  private long[] slots = new long[4 * CAPACITY_MIN];

  /** For each slot the number of the next key in its chain, followed by the chains' heads. */
  private int[] links = new int[2 * CAPACITY_MIN];

  private int oldestSlot;
  private int oldestNumber;
  private int size;

  int size() {
    return size;
  }

  int capacity() {
    return links.length / 2;
  }

  /** The rank of the newest occurrence of a key; -1 for none. */
  int rank(long high, long low) {
    int newer = size;
    int rank = links[head(high, low)] - oldestNumber;
    while (rank >= 0 && rank < newer) {
      int slot = slot(rank);
      if (slots[4 * slot] == high && slots[4 * slot + 1] == low) {
        return rank;
      }
      newer = rank;
      rank = links[slot] - oldestNumber;
    }
    return -1;
  }

  long high(int rank) {
    return slots[4 * slot(rank)];
  }

  long offset(int rank) {
    return slots[4 * slot(rank) + 2];
  }

  long createdAtMicros(int rank) {
    return slots[4 * slot(rank) + 3];
  }

  /** Adds the newest key; a full ring doubles. */
  void add(long high, long low, long offset, long createdAtMicros) {
    if (size == capacity()) {
      resize(2 * capacity() + 2);
    }
    int slot = slot(size);
    slots[4 * slot] = high;
    slots[4 * slot + 1] = low;
    slots[4 * slot + 2] = offset;
    slots[4 * slot + 3] = createdAtMicros;
    int head = head(high, low);
    links[slot] = links[head];
    links[head] = oldestNumber + size++;
  }

  void removeOldest() {
    oldestSlot = slot(1);
    oldestNumber++;
    size--;
  }

  /**
   * Shrinks to the smallest capacity for this many keys, which must be at least the current size.
   */
  void shrinkFor(int keys) {
    int capacity = CAPACITY_MIN;
    while (capacity < keys) {
      capacity = 2 * capacity + 2;
    }
    if (capacity < capacity()) {
      resize(capacity);
    }
  }

  private void resize(int capacity) {
    var before = slots;
    int at = 4 * oldestSlot;
    int keys = size;
    slots = new long[4 * capacity];
    links = new int[2 * capacity];
    oldestSlot = 0;
    size = 0;
    while (size < keys) {
      add(before[at], before[at + 1], before[at + 2], before[at + 3]);
      at = (at + 4) % before.length;
    }
  }

  private int slot(int rank) {
    int slot = oldestSlot + rank;
    return slot < capacity() ? slot : slot - capacity();
  }

  private int head(long high, long low) {
    long hash = HASH.hashLongLongToLong(high, low) >>> 32;
    return capacity() + (int) ((hash * capacity()) >>> 32);
  }
}
