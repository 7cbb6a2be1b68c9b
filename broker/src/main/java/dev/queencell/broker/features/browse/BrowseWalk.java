package dev.queencell.broker.features.browse;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.MessageOrder;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Iterates over the segments (stored batches of messages) of several partitions within a time
 * range, newest first. It merges the partitions by their next segment, so it reads little more than
 * the caller consumes. If the range ends in the past, a binary search finds each partition's start,
 * since time grows with the offset. Reads only metadata, no messages. Other tenants' reads may run
 * between its SQL statements. Used by one thread.
 */
final class BrowseWalk {
  private static final Statements SQL = Statements.beside(BrowseWalk.class);

  /** The segments that are read at once when a partition has none left in memory. */
  private static final int STEP_SEGMENTS = 64;

  /** That read also fetches a few segments of the other partitions that come next in the merge. */
  private static final int NEAR_PARTITIONS = 256;

  private static final int NEAR_STEP_SEGMENTS = 4;

  /** The stragglers (copies of messages whose segments are deleted) that are read at once. */
  private static final int STEP_STRAGGLERS = 5_000;

  private final WriterCalls calls;
  private final MessageOrder floor;
  private final Map<Long, PartitionState> partitions = new HashMap<>();

  /** The segments that were read and not returned yet, newest first. */
  private final TreeSet<SegmentHead> ahead =
      new TreeSet<>(Comparator.comparing(SegmentHead::order).reversed());

  /** By partition, the lowest offset that was read. */
  private final Map<Long, Long> readDownTo = new HashMap<>();

  /** The straggler after which more may be stored; or null. */
  private MessageOrder lastStraggler;

  /** Walks over the segments that begin before {@code ceiling}, and not before {@code floor}. */
  BrowseWalk(
      WriterCalls calls, List<PartitionState> walked, MessageOrder floor, MessageOrder ceiling) {
    this.calls = calls;
    this.floor = floor;
    walked.forEach(partition -> partitions.put(partition.id(), partition));
    var searches = walked.stream().map(Search::new).toList();
    var open = new ArrayList<>(searches);
    while (!open.isEmpty()) {
      var ids = open.stream().mapToLong(search -> search.partitionId).toArray();
      var offsets = open.stream().mapToLong(search -> search.probe).toArray();
      var heads = calls.read(SQL, tx -> tx.byId("find_segments_at", this::head, ids, offsets));
      open.forEach(search -> search.see(heads.get(search.partitionId), ceiling));
      open.removeIf(search -> search.low > search.high);
    }
    for (var search : searches) {
      if (search.found != null) {
        add(search.found);
      }
    }
    addStragglers(ceiling);
  }

  /** Adds the next open messages whose segments are gone. */
  private void addStragglers(MessageOrder before) {
    var trimmed =
        partitions.values().stream()
            .filter(
                partition -> partition.firstOffset() > 0 && partition.options().delivery() != SPAN)
            .toList();
    if (trimmed.isEmpty()) {
      return;
    }
    var ids = trimmed.stream().mapToLong(PartitionState::id).toArray();
    var firsts = trimmed.stream().mapToLong(PartitionState::firstOffset).toArray();
    var heads =
        calls.read(
            SQL,
            tx ->
                tx.list(
                    "read_copy_heads",
                    this::copyHead,
                    ids,
                    firsts,
                    floor.micros(),
                    before.micros(),
                    before.partitionId(),
                    before.offset(),
                    STEP_STRAGGLERS));
    heads.forEach(this::add);
    lastStraggler = heads.size() == STEP_STRAGGLERS ? heads.getLast().order() : null;
  }

  private SegmentHead copyHead(ResultSet row) throws SQLException {
    return new SegmentHead(
        partitions.get(row.getLong(1)), row.getLong(2), 1, row.getLong(3), row.getLong(4));
  }

  /** The next segments; none at the end. */
  List<SegmentHead> next(int segmentsMax) {
    var heads = new ArrayList<SegmentHead>();
    while (heads.size() < segmentsMax && !ahead.isEmpty()) {
      var head = ahead.removeFirst();
      if (hasUnreadBelow(head)) {
        readBelow(head);
      } else if (head.order().equals(lastStraggler)) {
        addStragglers(lastStraggler);
      }
      heads.add(head);
    }
    return heads;
  }

  private boolean hasUnreadBelow(SegmentHead head) {
    return head.base() > head.partition().firstOffset()
        && head.base() == readDownTo.get(head.partition().id());
  }

  private void readBelow(SegmentHead due) {
    var near = ahead.stream().limit(NEAR_PARTITIONS).filter(this::hasUnreadBelow);
    var heads = Stream.concat(Stream.of(due), near).toList();
    var ids = heads.stream().mapToLong(head -> head.partition().id()).toArray();
    var offsets = heads.stream().mapToLong(SegmentHead::base).toArray();
    var counts =
        heads.stream()
            .mapToLong(head -> head.equals(due) ? STEP_SEGMENTS : NEAR_STEP_SEGMENTS)
            .toArray();
    calls
        .read(SQL, tx -> tx.list("read_heads_back", this::head, ids, offsets, counts))
        .forEach(this::add);
  }

  private void add(SegmentHead head) {
    if (head.copyGroupId() == 0) {
      readDownTo.merge(head.partition().id(), head.base(), Math::min);
    }
    if (!head.order().isBefore(floor) && head.end() > head.first()) {
      ahead.add(head);
    }
  }

  private SegmentHead head(ResultSet row) throws SQLException {
    return new SegmentHead(
        partitions.get(row.getLong(1)), row.getLong(2), row.getInt(3), row.getLong(4), 0);
  }

  /** The state of the binary search in one partition for its newest segment before an instant. */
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
      // The end is probed first: most often nothing is newer than the instant.
      probe = high;
    }

    void see(SegmentHead head, MessageOrder ceiling) {
      if (head == null) {
        low = probe + 1;
      } else if (head.order().isBefore(ceiling)) {
        found = head;
        low = Math.max(probe + 1, head.end());
      } else {
        high = Math.min(probe, head.base()) - 1;
      }
      probe = low + (high - low) / 2;
    }
  }
}
