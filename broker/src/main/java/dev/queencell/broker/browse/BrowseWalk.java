package dev.queencell.broker.browse;

import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * Walks over the segments of several partitions, newest first over all of them, from an instant
 * back to an instant. Merges the partitions by their next segment, so that it reads little more
 * than what is asked of it; where the instant lies in the past, each partition is entered by a
 * search, since time grows with the offset. Reads no frames. Each statement is a read of its own.
 * For one thread.
 */
final class BrowseWalk {
  private static final Statements SQL = Statements.beside(BrowseWalk.class);

  /** Segments that are read of a partition at once when its turn comes again. */
  private static final int STEP_SEGMENTS = 64;

  private static final Comparator<SegmentHead> NEWEST_FIRST =
      Comparator.comparingLong(SegmentHead::createdAtMicros)
          .thenComparingLong(head -> head.partition().id())
          .reversed();

  private final WriterCalls calls;
  private final long fromMicros;
  private final Map<Long, PartitionState> partitions = new HashMap<>();

  /** For each partition, the segments that were read and not returned yet, newest first. */
  private final PriorityQueue<Deque<SegmentHead>> runs =
      new PriorityQueue<>(Comparator.comparing(Deque::getFirst, NEWEST_FIRST));

  BrowseWalk(WriterCalls calls, List<PartitionState> walked, Window window) {
    this.calls = calls;
    this.fromMicros = calls.timeline().firstAt(Times.micros(window.from()));
    walked.forEach(partition -> partitions.put(partition.id(), partition));
    long toMicros = calls.timeline().firstAt(Times.micros(window.toMinuteEnd()));
    var searches = walked.stream().map(Search::new).toList();
    var open = new ArrayList<>(searches);
    while (!open.isEmpty()) {
      var ids = open.stream().mapToLong(search -> search.partitionId).toArray();
      var offsets = open.stream().mapToLong(search -> search.probe).toArray();
      var heads = calls.read(SQL, tx -> tx.byId("find_segments_at", this::head, ids, offsets));
      open.forEach(search -> search.see(heads.get(search.partitionId), toMicros));
      open.removeIf(search -> search.low > search.high);
    }
    for (var search : searches) {
      if (search.found != null) {
        add(new ArrayDeque<>(List.of(search.found)));
      }
    }
    addStragglers(walked, toMicros);
  }

  /** Adds the open messages whose segments are gone, as one run for all partitions. */
  private void addStragglers(List<PartitionState> walked, long toMicros) {
    var trimmed =
        walked.stream()
            .filter(partition -> partition.firstOffset() > 0 && !partition.options().leasesSpans())
            .toList();
    if (trimmed.isEmpty()) {
      return;
    }
    var ids = trimmed.stream().mapToLong(PartitionState::id).toArray();
    var firsts = trimmed.stream().mapToLong(PartitionState::firstOffset).toArray();
    // One more than a page looks at, so that a page that can't show all says so.
    int most = MessageBrowser.SEGMENTS_MAX + 1;
    var heads =
        calls.read(
            SQL,
            tx ->
                tx.list(
                    "read_copy_heads", this::copyHead, ids, firsts, fromMicros, toMicros, most));
    if (!heads.isEmpty()) {
      add(new ArrayDeque<>(heads));
    }
  }

  private SegmentHead copyHead(ResultSet row) throws SQLException {
    return new SegmentHead(
        partitions.get(row.getLong(1)), row.getLong(2), 1, row.getLong(3), row.getLong(4));
  }

  /** The next segments; none at the end. */
  List<SegmentHead> next(int segmentsMax) {
    var heads = new ArrayList<SegmentHead>();
    while (heads.size() < segmentsMax && !runs.isEmpty()) {
      var run = runs.remove();
      var head = run.removeFirst();
      if (run.isEmpty() && head.base() > head.partition().firstOffset()) {
        long id = head.partition().id();
        run.addAll(
            calls.read(
                SQL, tx -> tx.list("read_heads_back", this::head, id, head.base(), STEP_SEGMENTS)));
      }
      if (!run.isEmpty()) {
        add(run);
      }
      heads.add(head);
    }
    return heads;
  }

  private void add(Deque<SegmentHead> run) {
    var head = run.getFirst();
    if (head.createdAtMicros() >= fromMicros && head.end() > head.first()) {
      runs.add(run);
    }
  }

  private SegmentHead head(ResultSet row) throws SQLException {
    return new SegmentHead(
        partitions.get(row.getLong(1)), row.getLong(2), row.getInt(3), row.getLong(4), 0);
  }

  /** One partition's span in the search for its newest segment before an instant. */
  private static final class Search {
    private final long partitionId;
    private long low;
    private long high;
    private long probe;
    private SegmentHead found;

    Search(PartitionState partition) {
      partitionId = partition.id();
      low = partition.firstOffset();
      high = partition.nextOffset() - 1;
      // The end is looked at first: most often nothing is newer than the instant.
      probe = high;
    }

    void see(SegmentHead head, long toMicros) {
      if (head == null) {
        low = probe + 1;
      } else if (head.createdAtMicros() < toMicros) {
        found = head;
        low = Math.max(probe + 1, head.end());
      } else {
        high = Math.min(probe, head.base()) - 1;
      }
      probe = low + (high - low) / 2;
    }
  }
}
