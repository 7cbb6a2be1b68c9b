package dev.queencell.broker.rule;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.TransactionKey;

/**
 * The in-memory part of the transaction keys that a partition got within its deduplication window:
 * the recent keys one by one, and a summary of those that were forgotten for lack of room. It never
 * guesses: what it does not know is {@link #UNREAD}. Used by one thread at a time.
 */
public final class DedupWindow {
  public static final long ABSENT = -1;
  public static final long UNREAD = -2;

  /** Heap of the room for one key, whatever the length of its transaction id. */
  public static final int ENTRY_BYTES = RecentKeys.SLOT_BYTES;

  /** Heap of a window's objects and of its place among all windows; see {@code DedupMemoryIT}. */
  private static final int OVERHEAD_BYTES = 160;

  private static final int SUMMARY_BYTES = 56;

  /** A window that may not grow keeps this part of its room free for the next commit. */
  private static final int FREE_PART = 8;

  /** Where a key was seen. */
  public record Seen(long offset, long createdAtMicros) {}

  private final RecentKeys recent = new RecentKeys();
  private long knownSinceMicros;
  private KeySummary forgotten;
  private long forgottenBelow;

  /** Searches among the forgotten keys, counted by whoever reads them. */
  public int searches;

  /** A window that is about to be given every key since an instant, in the order of offsets. */
  public DedupWindow(long sinceMicros) {
    this.knownSinceMicros = sinceMicros;
  }

  /** A window that knows the keys since an instant and below an offset by their summary alone. */
  public DedupWindow(long sinceMicros, KeySummary forgotten, long forgottenBelow) {
    this(sinceMicros);
    this.forgotten = forgotten;
    this.forgottenBelow = forgottenBelow;
  }

  /**
   * The offset of a message with this key created at or after {@code sinceMicros}; {@link #ABSENT}
   * when there is none, {@link #UNREAD} when that is not known.
   */
  public long find(TransactionKey key, long sinceMicros) {
    var seen = recent(key);
    if (seen != null && seen.createdAtMicros() >= sinceMicros) {
      return seen.offset();
    }
    // Ids of the broker's own are not among the stored keys.
    return !covers(sinceMicros) || mayHaveForgotten(key, sinceMicros) || IdMint.isMinted(key)
        ? UNREAD
        : ABSENT;
  }

  /** The newest occurrence of a key that is still in memory, or null. */
  public Seen recent(TransactionKey key) {
    int rank = recent.rank(key.high(), key.low());
    return rank < 0 ? null : new Seen(recent.offset(rank), recent.createdAtMicros(rank));
  }

  /** Whether the window reaches back to an instant; it may not after its option was raised. */
  public boolean covers(long sinceMicros) {
    return knownSinceMicros <= sinceMicros;
  }

  public boolean mayHaveForgotten(TransactionKey key, long sinceMicros) {
    return forgotten != null && forgotten.mayHold(key, sinceMicros);
  }

  /** The offset after the last key that was dropped from memory. */
  public long forgottenBelow() {
    return forgottenBelow;
  }

  /** Adds the partition's newest key. */
  public void add(TransactionKey key, long offset, long createdAtMicros) {
    recent.add(key.high(), key.low(), offset, createdAtMicros);
  }

  /** Removes the keys from before an instant, and gives room back that is mostly empty. */
  public void expire(long sinceMicros) {
    while (recent.size() > 0 && recent.createdAtMicros(0) < sinceMicros) {
      knownSinceMicros = Math.max(knownSinceMicros, sinceMicros);
      recent.removeOldest();
    }
    if (recent.size() < recent.capacity() / 4) {
      recent.shrinkFor(2 * recent.size());
    }
  }

  /** Whether the window's capacity is about to double. */
  public boolean isCrowded() {
    return recent.size() > keysKept();
  }

  /** Evicts the oldest keys, to make room for new ones. */
  public void makeRoom() {
    forgetAllBut(keysKept());
  }

  /** Halves the window's capacity, and drops its oldest keys for that. */
  public void halve() {
    forgetAllBut(keysKept() / 2 - 1);
    recent.shrinkFor(recent.size());
  }

  private int keysKept() {
    return recent.capacity() - recent.capacity() / FREE_PART;
  }

  private void forgetAllBut(int keys) {
    while (recent.size() > keys) {
      if (forgotten == null) {
        forgotten = new KeySummary();
      }
      forgotten.add(recent.high(0), recent.createdAtMicros(0));
      forgottenBelow = recent.offset(0) + 1;
      recent.removeOldest();
    }
  }

  /** The window's heap, unused capacity included. */
  public long bytes() {
    return OVERHEAD_BYTES
        + (forgotten == null ? 0 : SUMMARY_BYTES)
        + (long) recent.capacity() * ENTRY_BYTES;
  }
}
