package dev.queencell.broker.engine.rule;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.TransactionKey;

/**
 * The in-memory cache of a partition's deduplication window: the keys of its recent messages,
 * derived from their producers' ids, and a summary of the keys that were evicted to save memory. A
 * lookup is exact, or returns {@link #UNREAD} when only the database can decide. Used by one thread
 * at a time.
 */
public final class DedupWindow {
  public static final long ABSENT = -1;
  public static final long UNREAD = -2;

  /** The heap of one key's slot, whatever the length of its transaction id. */
  public static final int ENTRY_BYTES = RecentKeys.SLOT_BYTES;

  /** The heap of a window's objects and its entry among all windows; see {@code DedupMemoryIT}. */
  private static final int OVERHEAD_BYTES = 160;

  private static final int SUMMARY_BYTES = 56;

  /** A window that may not grow keeps its capacity divided by this free for the next commit. */
  private static final int FREE_PART = 8;

  /** The offset and time of the message that has a given deduplication key. */
  public record Seen(long offset, long createdAtMicros) {}

  private final RecentKeys recent = new RecentKeys();
  private long knownSinceMicros;
  private KeySummary forgotten;
  private long forgottenBelow;

  /** The number of database searches for evicted keys; the caller counts them. */
  public int searches;

  /** Creates an empty window, to which every key since an instant will be added in offset order. */
  public DedupWindow(long sinceMicros) {
    this.knownSinceMicros = sinceMicros;
  }

  /** Creates a window that has only a summary of the keys since an instant and below an offset. */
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
    // Ids that the broker generated are not among the stored keys.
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

  /** The offset after the last evicted key. */
  public long forgottenBelow() {
    return forgottenBelow;
  }

  /** Adds the partition's newest key. */
  public void add(TransactionKey key, long offset, long createdAtMicros) {
    recent.add(key.high(), key.low(), offset, createdAtMicros);
  }

  /** Removes the keys from before an instant, and shrinks a mostly empty window. */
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

  /** Evicts the oldest keys, to free capacity for new ones. */
  public void makeRoom() {
    forgetAllBut(keysKept());
  }

  /** Halves the window's capacity, evicting its oldest keys. */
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
