package dev.queencell.broker.engine.rule;

import dev.queencell.broker.engine.TransactionKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A sparse index of a partition's stored deduplication keys: a {@link KeySummary} for each offset
 * range of the deduplication window. A lookup of an old key reads only the ranges that may hold it.
 * The index is persisted, so that after a restart a large window need not be read. Used by one
 * thread at a time.
 */
public final class KeyRanges {
  /** The newest range grows to the total divided by this, which keeps ranges to a few hundred. */
  private static final int PARTS = 64;

  /**
   * The summary of the deduplication keys in the rows that begin at offsets of {@code [from, to)}.
   */
  public record Range(long from, long to, KeySummary keys) {}

  private final List<Range> ranges = new ArrayList<>();
  private final long sinceMicros;

  /** Loads the stored ranges with keys since an instant; none if they cover a shorter window. */
  public KeyRanges(byte[] stored, long sinceMicros) {
    this.sinceMicros = sinceMicros;
    var in = ByteBuffer.wrap(stored);
    boolean complete = in.hasRemaining() && in.getLong() <= sinceMicros;
    while (complete && in.hasRemaining()) {
      var range = new Range(in.getLong(), in.getLong(), KeySummary.read(in));
      if (!ranges.isEmpty() || range.keys().reaches(sinceMicros)) {
        ranges.add(range);
      }
    }
  }

  /** The stored form: the instant, then the offsets and the summary of each range. */
  public byte[] toBytes() {
    int rangeBytes = 2 * Long.BYTES + KeySummary.STORED_BYTES;
    var out = ByteBuffer.allocate(Long.BYTES + ranges.size() * rangeBytes).putLong(sinceMicros);
    ranges.forEach(range -> range.keys().write(out.putLong(range.from()).putLong(range.to())));
    return out.array();
  }

  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  /** The offset after the newest range. */
  public long end() {
    return ranges.getLast().to();
  }

  /** Adds the range that follows the newest. */
  public void add(long from, long to, KeySummary keys) {
    if (!isEmpty() && from - ranges.getLast().from() < (from - ranges.getFirst().from()) / PARTS) {
      var newest = ranges.removeLast();
      newest.keys().addAll(keys);
      ranges.add(new Range(newest.from(), to, newest.keys()));
    } else {
      ranges.add(new Range(from, to, keys));
    }
  }

  /** The ranges that may hold any of some keys. */
  public List<Range> candidates(Collection<TransactionKey> keys) {
    return ranges.stream()
        .filter(range -> keys.stream().anyMatch(key -> range.keys().mayHold(key, sinceMicros)))
        .toList();
  }

  /** One summary of all ranges. */
  public KeySummary summary() {
    var all = new KeySummary();
    ranges.forEach(range -> all.addAll(range.keys()));
    return all;
  }
}
