package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The offsets of {@link OffloadedRedeliveries}, as ranges. Those of returned messages, which have
 * had a lease, are kept apart, so that pops find the next message of either kind without a search.
 */
final class RedeliveryRuns {
  // The bits of a run's kind in a saved state.
  private static final int COPIED = 1;
  private static final int RETURNED = 2;

  /** Consecutive offsets of messages of one kind. Those whose rows have copies keep no segment. */
  record Run(long first, long last, boolean copied, boolean returned) {
    LongStream offsets() {
      return LongStream.rangeClosed(first, last);
    }

    private Run within(long from, long to) {
      return new Run(from, to, copied, returned);
    }
  }

  // The runs by their last offsets.
  private final TreeMap<Long, Run> ofReturned = new TreeMap<>();
  private final TreeMap<Long, Run> ofOthers = new TreeMap<>();

  private NavigableMap<Long, Run> of(boolean returned) {
    return returned ? ofReturned : ofOthers;
  }

  int size() {
    return ofReturned.size() + ofOthers.size();
  }

  /** The first offset of a kind from one on; {@link Long#MAX_VALUE} for none. */
  long firstFrom(long offset, boolean returned) {
    var entry = of(returned).ceilingEntry(offset);
    return entry == null ? Long.MAX_VALUE : Math.max(offset, entry.getValue().first);
  }

  /** The run that holds an offset or else follows it; null for none. */
  private Run ceiling(long offset) {
    var entry = of(firstFrom(offset, true) < firstFrom(offset, false)).ceilingEntry(offset);
    return entry == null ? null : entry.getValue();
  }

  /** The runs from an offset on, the first of them cut there. */
  Stream<Run> from(long offset) {
    // A stream over a part of a TreeMap would count that part first.
    return Stream.iterate(ceiling(offset), Objects::nonNull, run -> ceiling(run.last + 1))
        .map(run -> run.first < offset ? run.within(offset, run.last) : run);
  }

  void add(long offset, boolean copied, boolean returned) {
    var runs = of(returned);
    var before = runs.get(offset - 1);
    var after = firstFrom(offset + 1, returned) == offset + 1 ? ceiling(offset + 1) : null;
    long from = before != null && before.copied == copied ? runs.remove(offset - 1).first : offset;
    long to = after != null && after.copied == copied ? after.last : offset;
    put(new Run(from, to, copied, returned)); // Replaces a joined run after it, by the same key.
  }

  private void put(Run run) {
    of(run.returned).put(run.last, run);
  }

  /** Takes an offset out of its run, and returns that run as it was. */
  Run remove(long offset) {
    var run = ceiling(offset);
    of(run.returned).remove(run.last);
    if (run.first < offset) {
      put(run.within(run.first, offset - 1));
    }
    if (offset < run.last) {
      put(run.within(offset + 1, run.last));
    }
    return run;
  }

  void clear() {
    ofReturned.clear();
    ofOthers.clear();
  }

  void save(StateOutput out) {
    out.each(
        from(0).toList(),
        run ->
            out.number(run.first)
                .number(run.last)
                .number((run.copied ? COPIED : 0) | (run.returned ? RETURNED : 0)));
  }

  void restore(StateInput in) {
    in.each(() -> {
      long first = in.number();
      long last = in.number();
      int kind = in.integer();
      put(new Run(first, last, (kind & COPIED) != 0, (kind & RETURNED) != 0));
    });
  }
}
