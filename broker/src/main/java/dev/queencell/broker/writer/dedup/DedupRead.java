package dev.queencell.broker.writer.dedup;

import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.DedupWindow;
import dev.queencell.broker.engine.rule.DedupWindow.Seen;
import dev.queencell.broker.engine.rule.KeyRanges;
import dev.queencell.broker.engine.rule.KeySummary;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.QueueOptions.TimeShift;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.StoredKeys;
import dev.queencell.broker.storage.StoredSegments;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.queue.Partition;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Reads one partition's deduplication keys from the database, when memory can't tell whether a
 * pushed id is a duplicate. {@code DedupWindows} creates it on the writer thread, and says by the
 * {@code plan} methods what it needs: the window, if that is not in memory; a search, for ids that
 * the window may have forgotten; or a survey, which keeps later searches short.
 *
 * <p>A window may have millions of keys, so a plan is a list of bounded steps, and a step may add
 * more. The reader thread takes a few in each {@link #takeTurn}, and serves other reads in between.
 * After the last, the writer takes the result from {@code window} or {@code found}.
 */
final class DedupRead {
  /** Up to this many keys are cheaper to read whole than to search. */
  static final int FEW_KEYS = 1_000;

  /** Windows within the last so many offsets of their partitions are read together. */
  private static final int TAIL_OFFSETS = 128;

  private static final int PAGE_OFFSETS = 16_384; // Offsets whose keys one step reads.

  /** A search that extends the index adds one step of that for every so many pages it reads. */
  private static final int PAGES_PER_INDEX_STEP = 4;

  /** A long survey stores its ranges after so many offsets; a later term goes on from there. */
  private static final int SURVEY_STORE_OFFSETS = 16 * PAGE_OFFSETS;

  private static final int STEPS_PER_TURN = 4;
  private static final long MICROS_PER_MS = 1_000;

  /** Segments of one millisecond that are read at once, in number and in bytes. */
  private static final int SEGMENTS_AT_ONCE = 8;

  private static final long BYTES_AT_ONCE = 1024 * 1024;

  private interface Step {
    void take() throws SQLException;
  }

  private interface Page {
    void read(long from, long to) throws SQLException;
  }

  final UUID tenant;
  private final Source keySource; // The partition, and the tables that may hold its keys.
  private final Source segmentSource; // The same for its segments, the batches of messages.
  private final long nextOffset; // The partition's end when the read was planned.
  private final long sinceMicros; // The start of the window.
  private final TimeShift timeShift; // How moves between brokers shifted its times, or null.
  private final ArrayDeque<Step> steps = new ArrayDeque<>();

  final Map<TransactionKey, Seen> found = new HashMap<>(); // Each found key's newest occurrence.

  DedupWindow window; // The result of planWindow or planMeasured.

  /** The number of offsets in a window that was measured and is still to be read; else 0. */
  long measuredKeys;

  private StoredKeys keys; // These two use the reader's session, and are set for each turn.
  private StoredSegments segments;

  DedupRead(Partition partition, long sinceMicros) {
    this.tenant = partition.queue.tenant();
    this.keySource = partition.keySource();
    this.segmentSource = partition.segmentSource();
    this.nextOffset = partition.nextOffset();
    this.sinceMicros = sinceMicros;
    this.timeShift = partition.queue.options().timeShift();
  }

  /**
   * Plans to read the {@link #window}, or only its summary if it has over {@code keysMax} keys. One
   * that fits but exceeds {@code FEW_KEYS} is only measured; the caller waits for memory for it.
   */
  void planWindow(long keysMax) {
    steps.add(() -> readWindow(keysMax));
  }

  /** Plans to read the whole window that {@link #planWindow} has only measured. */
  void planMeasured() {
    readWhole(nextOffset - measuredKeys);
  }

  /**
   * Plans a search for keys below an offset: in the index, and past its mark in the ranges that may
   * hold them. With {@code growsIndex} it extends the index, so that later searches read less.
   */
  void planSearch(Set<TransactionKey> asked, long below, boolean growsIndex) {
    // It goes first: a newer read's survey may store ranges that lack our window's oldest keys.
    steps.addFirst(() -> search(asked, below, growsIndex));
  }

  /** Plans a search for a minted id, which has no stored key and is found only in its segment. */
  void planMinted(TransactionKey key) {
    steps.add(() -> findMinted(key, /* shiftMicros= */ 0));
    if (timeShift != null) {
      // The tenant's move here has shifted its segments' times, but not the times in older ids.
      steps.add(() -> findMinted(key, timeShift.latestMicros()));
    }
  }

  void planSurvey() {
    steps.add(() -> survey(storedRanges()));
  }

  /** Takes a few steps; true when none is left. */
  boolean takeTurn(Storage.Reader stored) throws SQLException {
    keys = stored.keys(keySource);
    segments = stored.segments();
    for (int i = 0; i < STEPS_PER_TURN && !steps.isEmpty(); i++) {
      steps.remove().take();
    }
    return steps.isEmpty();
  }

  /** Reads the last keys of many partitions at once; empty where a window reaches further back. */
  static List<Optional<DedupWindow>> shortWindows(Storage.Reader stored, List<DedupRead> reads)
      throws SQLException {
    var windows = new ArrayList<DedupWindow>();
    var tails = new ArrayList<StoredKeys.Tail>();
    for (var read : reads) {
      windows.add(new DedupWindow(read.sinceMicros));
      tails.add(
          new StoredKeys.Tail(
              read.keySource,
              Math.max(0, read.nextOffset - TAIL_OFFSETS),
              read.sinceMicros,
              into(windows.getLast())));
    }
    var incomplete = stored.keyTails(tails);
    return IntStream.range(0, reads.size())
        .mapToObj(i ->
            Optional.of(windows.get(i))
                .filter(_ -> !incomplete.contains(reads.get(i).keySource.partitionId())))
        .toList();
  }

  private static StoredKeys.Visitor into(DedupWindow window) {
    return (high, low, offset, at) -> window.add(new TransactionKey(high, low), offset, at);
  }

  private void readWindow(long keysMax) throws SQLException {
    if (nextOffset <= Math.min(keysMax, FEW_KEYS)) {
      readWhole(0);
      return;
    }
    var ranges = storedRanges();
    long from = keys.firstSince(0, nextOffset, sinceMicros);
    // Stored ranges show that the window has outgrown memory before, so a summary must do.
    if (!ranges.isEmpty() || nextOffset - from > keysMax) {
      survey(ranges); // Adds steps, so the next one sees the finished ranges.
      steps.add(() -> window = new DedupWindow(sinceMicros, ranges.summary(), nextOffset));
    } else if (nextOffset - from > FEW_KEYS) {
      measuredKeys = nextOffset - from;
    } else {
      readWhole(from);
    }
  }

  private void readWhole(long first) {
    window = new DedupWindow(sinceMicros);
    planPages(first, nextOffset, (from, to) -> keys.each(from, to, into(window)));
  }

  private KeyRanges storedRanges() throws SQLException {
    return new KeyRanges(keys.ranges(), sinceMicros);
  }

  private void survey(KeyRanges ranges) throws SQLException {
    long first = ranges.isEmpty() ? keys.firstSince(0, nextOffset, sinceMicros) : ranges.end();
    planPages(
        first,
        nextOffset,
        (from, to) -> {
          var summary = new KeySummary();
          keys.each(from, to, (high, low, offset, at) -> summary.add(high, at));
          ranges.add(from, to, summary);
          if (to == nextOffset || (to - first) % SURVEY_STORE_OFFSETS == 0) {
            keys.writeRanges(ranges.toBytes());
          }
        });
  }

  private void search(Set<TransactionKey> asked, long below, boolean growsIndex)
      throws SQLException {
    var mark = growsIndex ? indexStep(below) : keys.mark(sinceMicros);
    StoredKeys.Visitor match =
        (high, low, offset, at) -> {
          var key = new TransactionKey(high, low);
          if (asked.contains(key)) {
            saw(key, offset, at);
          }
        };
    boolean indexReachesWindow = mark.newestAtMicros() >= sinceMicros;
    if (indexReachesWindow) {
      keys.probe(sinceMicros, asked.stream().map(DedupRead::bytes).toList(), match);
    }
    boolean indexCoversAll = mark.nextOffset() >= below;
    if (indexCoversAll) {
      return;
    }
    var ranges = storedRanges();
    if (ranges.isEmpty() || ranges.end() < below) {
      survey(ranges);
    }
    // A step of its own, so that it follows the survey's pages.
    steps.add(() -> {
      for (var range : ranges.candidates(asked)) {
        planPages(
            Math.max(range.from(), mark.nextOffset()),
            Math.min(range.to(), below),
            (from, to) -> keys.each(from, to, match));
      }
      for (int i = growsIndex ? steps.size() / PAGES_PER_INDEX_STEP : 0; i > 0; i--) {
        steps.add(() -> indexStep(below));
      }
    });
  }

  /** Puts some more keys into the index, unless it has all below an offset; returns its mark. */
  private StoredKeys.Mark indexStep(long below) throws SQLException {
    var mark = keys.mark(sinceMicros);
    long from = keys.firstSince(mark.nextOffset(), below, sinceMicros);
    if (from >= below) {
      return mark;
    }
    keys.index(from, sinceMicros);
    return keys.mark(sinceMicros);
  }

  private void planPages(long first, long end, Page page) {
    for (long next = first; next < end; next += PAGE_OFFSETS) {
      long from = next;
      steps.add(() -> page.read(from, Math.min(end, from + PAGE_OFFSETS)));
    }
  }

  private void saw(TransactionKey key, long offset, long createdAtMicros) {
    found.merge(
        key, new Seen(offset, createdAtMicros), (old, now) -> old.offset() > offset ? old : now);
  }

  private static byte[] bytes(TransactionKey key) {
    return ByteBuffer.allocate(TransactionKey.BYTES).putLong(key.high()).putLong(key.low()).array();
  }

  /** An id contains its segment's time, so only the segments of that millisecond are searched. */
  private void findMinted(TransactionKey key, long shiftMicros) throws SQLException {
    long fromMicros = IdMint.epochMs(key) * MICROS_PER_MS + shiftMicros;
    long toMicros = fromMicros + MICROS_PER_MS;
    if (toMicros <= sinceMicros) {
      return;
    }
    long next = segments.firstSince(segmentSource, 0, nextOffset, fromMicros);
    while (next < nextOffset) {
      var some = segments.forward(segmentSource, next, nextOffset, SEGMENTS_AT_ONCE, BYTES_AT_ONCE);
      for (var segment : some) {
        if (segment.createdAtMicros() >= toMicros) {
          return;
        }
        var frame = new Frames.Reader(segment.frames());
        for (long offset = segment.base(); frame.next(); offset++) {
          if (frame.transactionIsId() && TransactionKey.of(frame).equals(key)) {
            saw(key, offset, segment.createdAtMicros());
            return;
          }
        }
        next = segment.end();
      }
      if (some.isEmpty()) {
        break;
      }
    }
  }
}
