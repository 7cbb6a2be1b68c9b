package dev.queencell.broker.rule;

import dev.queencell.broker.engine.TransactionKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A {@link KeySummary} for each range of a partition's stored keys, from the beginning of its
 * window on. The ranges say where an old key may be. They are stored, so that a new term knows a
 * large window without reading it. Used by one thread at a time.
 */
public final class KeyRanges {
  /** The newest range grows until it is this part of all, which keeps ranges to a few hundred. */
  private static final int PARTS = 64;

  /** The keys of the rows that begin at offsets of {@code [from, to)}. */
  public record Range(long from, long to, KeySummary keys) {}

  private final List<Range> ranges = new ArrayList<>();
  private final long sinceMicros;

  /** The stored ranges that reach an instant; none if they were made for a shorter window. */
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

  /** The offset behind the newest range. */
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
