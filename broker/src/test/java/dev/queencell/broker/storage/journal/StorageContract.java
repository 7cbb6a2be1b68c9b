package dev.queencell.broker.storage.journal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.DeferredRows;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.OwnershipLostException;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Rows.ClockRow;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CopyRow;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Rows.DeferredTotals;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.HashRow;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.Rows.LimitsRow;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PagedRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.QueueRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import dev.queencell.broker.storage.Rows.SavedQueueRow;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentCodec;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.SlotRange;
import dev.queencell.broker.storage.StoredKeys;
import dev.queencell.broker.storage.StoredKeys.Mark;
import dev.queencell.broker.storage.StoredSize;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.journal.Snapshot.EntrySum;
import dev.queencell.broker.storage.journal.Snapshot.TraceSum;
import dev.queencell.broker.storage.journal.Storage.TimerName;
import dev.queencell.broker.storage.journal.StoredQueues.DeadLetterSum;
import dev.queencell.broker.storage.journal.StoredQueues.StoredPartition;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The tests that every {@link Storage} must pass. Simulations are valid only if their storage
 * behaves like PostgreSQL, so a new kind of row or read gets a test here.
 */
abstract class StorageContract extends StorageFixture {
  @Test
  void queuesAndGroupsComeBackAsTheyWereLastWritten() throws SQLException {
    var changed =
        new QueueRow(
            id,
            tenant,
            "q",
            "space",
            "task",
            "{\"ttl\": 5}",
            start,
            SLOTS,
            SlotRange.of(Ring.HASHES_MINUTES),
            false);
    var subscribed =
        new GroupRow(id, id, "g", true, "timestamp", start - 7, true, true, true, start);
    write(commit -> commit.queues.add(changed), commit -> commit.groups.add(subscribed));
    assertEquals(List.of(changed, subscribed), queuesAndGroups());
  }

  @Test
  void aTenantWithQueuesIsListedWithItsSummaryUntilThatIsDeleted() throws SQLException {
    var lag = new TenantSummary.Lag(9, 10, 11);
    var summary =
        new TenantSummary(
            1,
            15,
            2,
            3,
            4,
            5,
            6,
            7,
            8,
            lag,
            new TenantSummary.DeadLetters(12, 13, "q", 14),
            new TenantSummary.Unfinished(16, 17, 18),
            19);
    write(commit -> commit.summaries.add(new Commit.SummaryRow(tenant, summary, "[]")));
    assertEquals(summary, tenants().get(tenant));
    assertEquals(TenantSummary.UNKNOWN, tenants().get(queue(neighbour).tenant()));
    write(commit -> commit.summariesGone.add(tenant));
    assertEquals(TenantSummary.UNKNOWN, tenants().get(tenant));
    write(commit -> commit.deletedQueues.add(id));
    assertNull(tenants().get(tenant));
  }

  @Test
  void theIdsOfDeletedRowsStayInUseAndTheirNamesAreFree() throws SQLException {
    write(
        commit -> commit.deletedQueues.addAll(List.of(id, neighbour)),
        commit -> commit.deletedGroups.addAll(List.of(id, neighbour)),
        commit -> commit.deletedPartitions.addAll(List.of(id, neighbour)),
        commit -> commit.segment(segment(0, 1, 9)));
    try (var snapshot = storage().snapshot()) {
      assertEquals(new HighestIds(neighbour, neighbour, neighbour), snapshot.ids());
      assertEquals(start + 9, snapshot.time().newestMicros());
    }
    assertEquals(List.of(), queuesAndGroups());
    assertNull(partition());
    write(commit -> commit.queues.add(namesake()));
  }

  @Test
  void aPartitionIsItsCheckpointRolledForwardByLaterSegments() throws SQLException {
    assertEquals(new StoredPartition(partition(id), Contents.NONE, 0, 0L), partition());
    assertNull(rolledForward());
    writeThreeSegments();
    var all = new Contents(0, 6, 3, 3 * FRAME_BYTES, start + 10, start + 30, false);
    assertEquals(all, rolledForward());
    var kept = new Contents(2, 6, 2, 2 * FRAME_BYTES, start + 20, start + 30, true);
    write(commit -> commit.contents(id, kept), commit -> commit.checkpointMicros = start + 31);
    assertEquals(new StoredPartition(partition(id), kept, 0, 0L), partition());
    assertNull(rolledForward());
    write(commit -> commit.segment(segment(6, 4, 40)));
    var grown = new Contents(2, 10, 3, 3 * FRAME_BYTES, start + 20, start + 40, true);
    assertEquals(grown, rolledForward());
  }

  @Test
  void aSnapshotDoesNotSeeLaterCommits() throws SQLException {
    try (var snapshot = storage().snapshot()) {
      var before = snapshot.ids();
      write(commit -> commit.segment(segment(0, 1, 50)));
      assertEquals(before, snapshot.ids());
      assertFalse(snapshot.hasSegment(segment(0, 1, 50)));
    }
  }

  @Test
  void aLoadReadsWhenAMessageWasWritten() throws SQLException {
    writeThreeSegments();
    try (var stored = reader.queues()) {
      assertEquals(Map.of(id, start + 20), stored.messageTimes(Map.of(id, 2L, neighbour, 0L)));
      assertEquals(Map.of(), stored.messageTimes(Map.of(id, 6L)));
    }
  }

  @Test
  void aLeaseEndsAtItsStoredMicrosecond() throws SQLException {
    write(commit -> commit.cursor(cursor(1, 4, 1_800_000_000_000_001L)));
    assertEquals(cursor(1, 4, 1_800_000_000_000_001L), storedCursor());
    write(commit -> commit.cursor(cursor(2, 4, 1_800_000_000_000_003L)));
    assertEquals(cursor(2, 4, 1_800_000_000_000_003L), storedCursor());
    write(commit -> commit.cursor(cursor(3, 5, 0)));
    assertEquals(cursor(3, 5, 0), storedCursor());
  }

  @Test
  void theClockIsStoredWithItsTimeline() throws SQLException {
    var row = new ClockRow("boot", 7, -8, Timeline.STEADY.with(new Timeline.Period(5, -6, 4)));
    write(commit -> commit.clock = row);
    try (var snapshot = storage().snapshot()) {
      assertEquals(row, snapshot.time().clock());
    }
  }

  @Test
  void aCommitWithOneRefusedRowWritesNothing() throws SQLException {
    write(commit -> commit.cursor(cursor(1, 4, 0)), commit -> commit.segment(segment(0, 1, 1)));
    var before = partition();
    List<Consumer<Commit>> faults =
        List.of(
            commit -> commit.cursor(cursor(1, 5, 0)),
            commit -> commit.cursor(cursor(3, 5, 0)),
            commit -> commit.segment(segment(0, 1, 2)),
            commit -> commit.queues.add(namesake()),
            commit ->
                commit.groups.add(
                    new GroupRow(neighbour + 1, id, "g", false, "all", 0, false, false, false, 1)),
            commit -> commit.partitions.add(new PartitionRow(neighbour + 1, id, "p", 1)));
    for (var fault : faults) {
      var refusal =
          assertThrows(
              SQLException.class, () -> write(commit -> commit.segment(segment(1, 1, 2)), fault));
      assertTrue(Database.rowsRefused(refusal), refusal.toString());
      assertEquals(before, partition());
      assertEquals(cursor(1, 4, 0), storedCursor());
    }
  }

  @Test
  void aSecondRowIsRefusedAfterManyChangesOfTheFirst() throws SQLException {
    for (int revision = 1; revision <= 300; revision++) {
      var row = cursor(revision, 4, 0);
      write(commit -> commit.cursor(row), commit -> commit.contents(id, Contents.NONE));
    }
    var namesake = new PartitionRow(neighbour + 1, id, "p", 1);
    assertThrows(SQLException.class, () -> write(commit -> commit.cursor(cursor(1, 5, 0))));
    assertThrows(SQLException.class, () -> write(commit -> commit.partitions.add(namesake)));
  }

  @Test
  void theNextEpochEndsTheSessionsOfTheOneBefore() throws Exception {
    takeOver();
    var write =
        assertThrows(SQLException.class, () -> write(commit -> commit.segment(segment(0, 1, 1))));
    var read = assertThrows(SQLException.class, () -> reader.segments().newest(id, 1, start));
    assertTrue(Database.sessionLost(write) && Database.sessionLost(read));
    assertNull(rolledForward());
    assertThrows(OwnershipLostException.class, () -> storage().journal(epoch));
    assertThrows(OwnershipLostException.class, () -> storage().reader(epoch));
  }

  @Test
  void aLoggedCursorIsRestoredWithItsLeaseUnlessItsRowHasChangedSince() throws SQLException {
    write(commit -> commit.cursor(cursor(1, 4, 0)));
    write(logging(7, commit -> commit.logCursor(cursor(1, 5, 0))));
    write(logging(9, commit -> commit.logCursor(cursor(1, 6, 3_600_009))));
    assertEquals(cursor(1, 4, 0), storedCursor());

    var logged = new ArrayList<CursorRow>();
    assertEquals(7, readCursorLog(logged));

    assertEquals(List.of(cursor(2, 5, 0), cursor(2, 6, 3_600_009)), logged);
    write(commit -> commit.restoredCursors.add(logged.getLast()));
    write(
        commit -> commit.restoredCursors.add(logged.getFirst()),
        commit -> commit.cursorLogGoneFrom = 7);
    assertEquals(6, storedCursor().committed());
    assertEquals(2, storedCursor().revision());
    assertEquals(0, readCursorLog(logged));
  }

  @Test
  void theLogHoldsTheFirstLeasesThatNoLaterEntryHasEnded() throws SQLException {
    write(commit -> commit.cursorLogGoneFrom = 1);
    var first = LongStream.of(0, 1, 2, 4, 5).mapToObj(at -> firstLease(id, at, 1)).toList();
    var others = List.of(firstLease(id, 6, 2), firstLease(id + 1, 7, 2), firstLease(id + 2, 0, 2));
    write(
        logging(
            7,
            commit -> Stream.concat(first.stream(), others.stream()).forEach(commit.leases::add)));
    write(
        logging(8, commit -> commit.leases.add(firstLease(id, 1, 3))),
        commit -> LongStream.of(1, 2, 5).forEach(at -> commit.leases.end(id, id, at, at)),
        commit -> commit.leases.end(id + 2, id, 0, Long.MAX_VALUE));
    assertEquals(
        List.of(first.get(0), firstLease(id, 1, 3), first.get(3), others.get(0), others.get(1)),
        loggedLeases());
    assertEquals(List.of(), storedOpen());

    write(commit -> commit.cursorLogGoneFrom = 7);
    assertEquals(List.of(), loggedLeases());
  }

  private OpenRow firstLease(long partitionId, long offset, long lease) {
    long at = 100 + lease;
    return new OpenRow(
        partitionId,
        id,
        offset,
        10 + offset,
        20 + offset,
        30 + offset,
        at,
        lease,
        -lease,
        true,
        at,
        900 + lease,
        1,
        0,
        at,
        0,
        false,
        0,
        5,
        false);
  }

  private static Consumer<Commit> logging(long stamp, Consumer<Commit> entry) {
    return entry.andThen(commit -> commit.cursorLogStamp = stamp);
  }

  private List<OpenRow> loggedLeases() throws SQLException {
    try (var snapshot = storage().snapshot()) {
      return List.copyOf(snapshot.loggedLeases());
    }
  }

  private long readCursorLog(List<CursorRow> into) throws SQLException {
    try (var snapshot = storage().snapshot()) {
      return snapshot.loggedCursors(into::add);
    }
  }

  @Test
  void oneRowShowsWhetherACommitInDoubtHappened() throws SQLException {
    var entry = entry(EntryKey.Kind.KV, "k", "1");
    List<Consumer<Commit>> kinds =
        List.of(
            commit -> commit.segment(segment(0, 1, 1)),
            commit -> commit.cursor(cursor(1, 4, 0)),
            commit -> commit.cursor(cursor(2, 4, 0)),
            logging(7, commit -> commit.logCursor(cursor(2, 5, 0))),
            logging(8, commit -> commit.logCursor(cursor(2, 5, 0))),
            logging(9, commit -> commit.leases.add(firstLease(id, 0, 1))),
            logging(10, commit -> commit.leases.end(id, id, 0, 0)),
            commit -> commit.traces.add(trace()),
            commit -> {
              commit.entries.add(entry, 1, entry.bytes());
              commit.entries.mark(epoch, entry.version());
            });
    for (var kind : kinds) {
      var commit = new Commit();
      kind.accept(commit);
      assertFalse(happened(commit));
      journal.write(commit);
      assertTrue(happened(commit));
    }
    try (var snapshot = storage().snapshot()) {
      assertFalse(snapshot.hasSegment(segment(0, 1, 2)), "other bytes at the same place");
      assertFalse(snapshot.hasCursor(cursor(2, 5, 0)), "another offset under the same revision");
    }
  }

  @Test
  void openMessagesAreInsertedChangedAndDeletedInTheOrderOfTheirCommit() throws SQLException {
    write(
        commit -> commit.cursor(cursor(1, -1, 0)),
        commit -> commit.open.opened.addAll(List.of(open(0, 1, 0), open(1, 1, 0), open(2, 1, 0))));
    write(
        commit -> commit.cursor(cursor(2, -1, 0)),
        commit -> commit.open.opened.add(open(2, 3, 0)),
        commit -> commit.open.changed.addAll(List.of(open(1, 2, 0), open(7, 2, 0))),
        commit ->
            commit.open.closed.addAll(List.of(new OpenKey(id, id, 0), new OpenKey(id, id, 2))));
    assertEquals(List.of(open(1, 2, 0), open(2, 3, 0)), storedOpen());
    var twice =
        assertThrows(
            SQLException.class,
            () ->
                write(
                    commit -> commit.cursor(cursor(3, -1, 0)),
                    commit -> commit.open.opened.add(open(2, 1, 0))));
    assertTrue(Database.rowsRefused(twice));
    assertEquals(2, storedCursor().revision());
  }

  @Test
  void closingConsecutiveMessagesLeavesTheirGapsAndTheOffsetsOfOtherCursors() throws SQLException {
    var rows = LongStream.range(0, 10).mapToObj(offset -> open(offset, 1, 0)).toList();
    write(commit -> commit.cursor(cursor(1, -1, 0)), commit -> commit.open.opened.addAll(rows));
    var closed = new ArrayList<OpenKey>();
    LongStream.of(7, 2, 1, 5, 3, 8, 2).forEach(offset -> closed.add(new OpenKey(id, id, offset)));
    closed.add(new OpenKey(id, id + 1, 9));
    closed.add(new OpenKey(id - 1, id, 0));

    write(commit -> commit.cursor(cursor(2, -1, 0)), commit -> commit.open.closed.addAll(closed));

    assertEquals(List.of(0L, 4L, 6L, 9L), storedOpen().stream().map(OpenRow::offset).toList());
  }

  @Test
  void deferredRowsAreFoundByTimeByOffsetAndByKey() throws SQLException {
    var rows =
        List.of(deferred(1, 7, 300), deferred(2, 8, 100), deferred(3, 7, 100), deferred(4, 9, 900));
    write(
        commit -> commit.cursor(cursor(1, -1, 0)),
        commit -> commit.open.opened.addAll(rows),
        commit -> commit.open.opened.addAll(List.of(open(0, 1, 0), open(5, 1, 0))));
    var stored = reader.deferred(id, id);

    assertEquals(
        List.of(rows.get(1), rows.get(2), rows.get(3)),
        stored.byTime(DeferredRows.DueKey.START, 300, 2));
    assertEquals(
        List.of(rows.get(2), rows.get(0)), stored.byTime(new DeferredRows.DueKey(100, 2), 299, 5));
    assertEquals(
        List.of(open(0, 1, 0), rows.get(0), rows.get(3)),
        stored.byOffsets(List.of(4L, 0L, 1L, 6L)));
    assertEquals(List.of(rows.get(0)), stored.byKeys(List.of(7L, 1L), List.of(7L, 2L)));
    var highs = List.of(9L, open(5, 1, 0).keyHigh(), 7L, 8L);
    var lows = List.of(9L, open(5, 1, 0).keyLow(), 7L, 0L);
    assertEquals(
        List.of(rows.get(2), open(5, 1, 0)),
        stored.byKeysIn(highs, lows, List.of(2L, 5L), List.of(3L, 5L)));

    write(
        commit -> commit.cursor(cursor(2, -1, 0)),
        commit -> commit.open.changed.addAll(List.of(open(4, 1, 0), deferred(5, 1, 950))));
    var later = stored.byTime(new DeferredRows.DueKey(300, 1), 999, 5);
    assertEquals(List.of(5L), later.stream().map(OpenRow::offset).toList());

    write(
        commit -> commit.cursor(cursor(3, -1, 0)),
        commit -> commit.open.copies.add(new CopyRow(id, id, 3, new byte[] {7})));
    var copies = stored.copies(List.of(2L, 3L, 6L));
    assertEquals(List.of(3L), copies.stream().map(Segment::base).toList());
    assertEquals(rows.get(2).createdAtMicros(), copies.getFirst().createdAtMicros());
    assertEquals(7, copies.getFirst().frames()[0]);
  }

  @Test
  void aStragglersCopyOutlivesChangesOfItsRowAndGoesWithIt() throws SQLException {
    var frame = new byte[] {1, 2, 3};
    write(
        commit -> commit.cursor(cursor(1, -1, 0)), commit -> commit.open.opened.add(open(4, 1, 0)));
    assertEquals(Optional.empty(), reader.segments().copy(id, id, 4));
    write(
        commit -> commit.cursor(cursor(2, 4, 0)),
        commit -> commit.open.copies.add(new CopyRow(id, id, 4, frame)));
    write(
        commit -> commit.cursor(cursor(3, 4, 0)), commit -> commit.open.changed.add(open(4, 2, 0)));
    assertEquals(List.of(open(4, 2, frame.length)), storedOpen());
    var copy = reader.segments().copy(id, id, 4).orElseThrow();
    assertEquals(List.of(4L, 5L, start), List.of(copy.base(), copy.end(), copy.createdAtMicros()));
    assertArrayEquals(frame, copy.frames());
    assertEquals(Optional.empty(), reader.segments().copy(id, neighbour, 4));
    write(
        commit -> commit.cursor(cursor(4, 4, 0)),
        commit -> commit.open.closed.add(new OpenKey(id, id, 4)));
    assertEquals(Optional.empty(), reader.segments().copy(id, id, 4));
  }

  @Test
  void aCursorKeepsItsLogOfDeliveriesThroughCommitsWithoutOne() throws SQLException {
    write(
        commit -> commit.cursor(cursor(1, -1, 0)),
        commit -> commit.open.rates.add(new RateRow(id, id, keys(5))));
    write(commit -> commit.cursor(cursor(2, 0, 0)));
    var logs = new ArrayList<RateRow>();
    try (var stored = reader.queues()) {
      stored.cursors(new long[] {id}, _ -> {}, logs::add, _ -> {});
    }
    assertEquals(1, logs.size());
    assertArrayEquals(keys(5), logs.getFirst().log());
  }

  @Test
  void aCursorKeepsItsRetryStateThroughCommitsWithoutOne() throws SQLException {
    var retry = new RetryRow(id, id, 2, 9, true, start);
    write(commit -> commit.cursor(cursor(1, -1, 0)), commit -> commit.open.retries.add(retry));
    write(commit -> commit.cursor(cursor(2, 0, 0)));
    var retries = new ArrayList<RetryRow>();
    try (var stored = reader.queues()) {
      stored.cursors(new long[] {id}, _ -> {}, _ -> {}, retries::add);
    }
    assertEquals(List.of(retry), retries);
  }

  @Test
  void aQueueComesWithItsSavedStateUntilThatIsDeleted() throws SQLException {
    write(commit -> commit.savedQueues.add(new SavedQueueRow(id, keys(5))));
    assertArrayEquals(keys(5), savedState());
    write(commit -> commit.savedQueuesGone.add(id));
    assertNull(savedState());
  }

  private byte[] savedState() throws SQLException {
    var states = new HashMap<Long, byte[]>();
    try (var stored = reader.queues()) {
      stored.queues(List.of(tenant), (row, state) -> states.put(row.id(), state), _ -> {});
    }
    return states.get(id);
  }

  @Test
  void aTenantHasItsLastLimits() throws SQLException {
    for (var json : List.of("{}", "{\"max_queues\": 3}")) {
      write(commit -> commit.limits.add(new LimitsRow(tenant, json)));
      try (var snapshot = storage().snapshot()) {
        var own = snapshot.limits().stream().filter(row -> row.tenant().equals(tenant));
        assertEquals(List.of(json), own.map(LimitsRow::json).toList());
      }
    }
  }

  private boolean happened(Commit commit) throws SQLException {
    try (var snapshot = storage().snapshot()) {
      return CommitProbe.happened(snapshot, commit);
    }
  }

  @Test
  void segmentsAreReadByOffsetWithinTheirBounds() throws SQLException {
    writeThreeSegments();
    var segments = reader.segments();
    var source = new Source(id, SLOTS);
    assertEquals(List.of(0L, 2L, 4L), bases(segments.forward(source, 1, 5, 9, 1_000)));
    assertEquals(List.of(2L), bases(segments.forward(source, 2, 4, 9, 1_000)));
    assertEquals(List.of(0L, 2L), bases(segments.forward(source, 0, 6, 2, 1_000)));
    assertEquals(List.of(0L, 2L), bases(segments.forward(source, 0, 6, 9, FRAME_BYTES + 1)));
    assertEquals(List.of(), bases(segments.forward(source, 3, 3, 9, 1_000)));
    for (var others : List.of(SlotRange.NONE, SlotRange.of(Ring.SEGMENTS_MINUTES))) {
      assertEquals(List.of(), bases(segments.forward(new Source(id, others), 0, 6, 9, 1_000)));
    }
    assertEquals(List.of(), bases(segments.forward(Source.of(neighbour), 0, 6, 9, 1_000)));
    assertEquals(List.of(4L, 2L, 0L), bases(segments.backward(source, 0, 6, 9, 1_000)));
    assertEquals(List.of(2L), bases(segments.backward(source, 2, 4, 9, 1_000)));
    assertEquals(List.of(4L), bases(segments.backward(source, 0, 6, 9, 1)));
  }

  /** PostgreSQL gets one segment as values, several as arrays, and very many by COPY. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 600})
  void aCommitStoresEachOfItsSegmentsWhole(int count) throws SQLException {
    var rows = IntStream.range(0, count).mapToObj(i -> segment(2L * i, 2, i)).toList();
    write(commit -> rows.forEach(commit::segment));
    var read = reader.segments().forward(new Source(id, SLOTS), 0, 2L * count, count, 1_000_000);
    assertEquals(count, read.size());
    for (int i = 0; i < count; i++) {
      var segment = read.get(i);
      assertEquals(
          List.of(2L * i, 2L * i + 2, start + i),
          List.of(segment.base(), segment.end(), segment.createdAtMicros()));
      assertArrayEquals(rows.get(i).frames(), segment.frames());
    }
  }

  @Test
  void segmentsAreFoundByTime() throws SQLException {
    writeThreeSegments();
    var segments = reader.segments();
    var source = new Source(id, SLOTS);
    assertEquals(2, segments.firstSince(source, 0, 6, start + 11));
    assertEquals(2, segments.firstSince(source, 0, 6, start + 20));
    assertEquals(4, segments.firstSince(source, 3, 6, 0));
    assertEquals(4, segments.firstSince(source, 0, 4, start + 31));
    assertEquals(Optional.of(2L), segments.newest(id, 6, start + 29).map(Segment::base));
    assertEquals(Optional.of(0L), segments.newest(id, 2, start + 30).map(Segment::base));
    assertEquals(Optional.empty(), segments.newest(id, 6, start + 9));
    for (long age = 0; age <= 31; age++) {
      var first = age > 30 ? Map.of() : Map.of(id, Math.max(0, age - 1) / 10 * 2);
      assertEquals(first, segments.firstOffsetsSince(new long[] {id}, start + age), "since " + age);
    }
    assertEquals(Map.of(), segments.firstOffsetsSince(new long[] {neighbour}, 0));
    write(commit -> commit.contents(id, new Contents(4, 6, 1, 1, 1, 1, true)));
    assertEquals(Map.of(id, 4L), segments.firstOffsetsSince(new long[] {id}, 0));
  }

  @ParameterizedTest
  @CsvSource({"1, 40", "3, 40", "40, 40", "3, 5"})
  void aPartitionIsSearchedByTimeAlsoWhenPagedOut(int size, int count) throws SQLException {
    var rows = IntStream.range(0, count).mapToObj(i -> segment((long) size * i, size, i)).toList();
    write(commit -> rows.forEach(commit::segment));
    var contents = new Contents(0, (long) size * count, count, 1, start, start + count - 1, false);
    for (boolean isPagedOut : List.of(false, true)) {
      if (isPagedOut) {
        write(commit ->
            commit.paging.pagedOut.add(
                new PagedRow(id, contents, 1, start, 0, 0, DeferredTotals.NONE, true)));
      }
      for (long age = 0; age <= count; age++) {
        assertEquals(
            age == count ? Map.of() : Map.of(id, age * size),
            reader.segments().firstOffsetsSince(new long[] {id}, start + age));
      }
    }
  }

  @Test
  void aPackedSegmentIsReadUnpacked() throws SQLException {
    var frames = "frames ".repeat(1_000).getBytes(UTF_8);
    try (var codec = new SegmentCodec()) {
      var packed = codec.pack(frames);
      assertEquals(SegmentCodec.ZSTD, packed.codec());
      write(commit ->
          commit.segment(new SegmentRow(id, 0, 3, packed.codec(), SLOT, start, packed.bytes())));
    }
    var read = reader.segments().forward(Source.of(id), 0, 3, 1, 1).getFirst();
    assertEquals(List.of(3L, start), List.of(read.end(), read.createdAtMicros()));
    assertArrayEquals(frames, read.frames());
  }

  @Test
  void transactionKeysAreReadInOrderAndThroughTheirIndex() throws SQLException {
    write(commit -> commit.hashes.add(new HashRow(id, 0, SLOT, start + 10, keys(7, 0, 8))));
    write(commit -> commit.hashes.add(new HashRow(id, 3, SLOT, start + 20, keys(9, 7))));
    var keys = reader.keys(new Source(id, SLOTS));
    var seen = new ArrayList<String>();
    keys.each(0, 5, (_, low, offset, at) -> seen.add(low + "@" + offset + "+" + (at - start)));
    assertEquals(List.of("7@0+10", "8@2+10", "9@3+20", "7@4+20"), seen);
    assertEquals(3, keys.firstSince(0, 5, start + 11));
    assertEquals(new Mark(0, Long.MIN_VALUE), keys.mark(start));
    keys.index(0, start);
    assertEquals(new Mark(5, start + 20), keys.mark(start));
    assertEquals(0, keys.mark(start - 1).nextOffset(), "an older window is not covered");
    seen.clear();
    keys.probe(
        start + 11,
        List.of(keys(7), keys(8), keys(6)),
        (_, low, offset, _) -> seen.add(low + "@" + offset));
    assertEquals(List.of("7@4"), seen);
    assertEquals(0, keys.ranges().length);
    keys.writeRanges(keys(1));
    assertArrayEquals(keys(1), reader.keys(new Source(id, SLOTS)).ranges());
    assertEquals(0, reader.keys(Source.of(neighbour)).mark(start).nextOffset());
  }

  @Test
  void aTailOfKeysIsTooShortIfTheCommitBeforeItIsWithinTheWindow() throws SQLException {
    write(commit -> commit.hashes.add(new HashRow(id, 0, SLOT, start + 10, keys(7, 0, 8))));
    write(commit -> commit.hashes.add(new HashRow(id, 3, SLOT, start + 20, keys(9))));
    var seen = new ArrayList<String>();
    StoredKeys.Visitor note = (_, low, offset, _) -> seen.add(low + "@" + offset);
    var source = new Source(id, SLOTS);
    var tails =
        List.of(
            new StoredKeys.Tail(Source.of(neighbour), 5, 0, note),
            new StoredKeys.Tail(source, 2, start + 11, note),
            new StoredKeys.Tail(source, 0, 0, note));
    assertEquals(Set.of(), reader.keyTails(tails));
    assertEquals(List.of("9@3", "7@0", "8@2", "9@3"), seen);
    assertEquals(
        Set.of(id), reader.keyTails(List.of(new StoredKeys.Tail(source, 2, start + 10, note))));
  }

  @Test
  void theSegmentsAndCopiesOfManyMessagesAreReadTogether() throws SQLException {
    writeThreeSegments();
    write(
        commit -> commit.cursor(cursor(1, -1, 0)),
        commit -> commit.open.opened.add(open(5, 1, 0)),
        commit -> commit.open.copies.add(new CopyRow(id, id, 5, new byte[] {1})));
    var wanted =
        List.of(
            new ReadAhead.Address(id, 3),
            new ReadAhead.Address(id, 6),
            new ReadAhead.Address(id, 0),
            new ReadAhead.Address(id, 5, id),
            new ReadAhead.Address(id, 5, neighbour));
    assertEquals(
        List.of(2L, -1L, 0L, 5L, -1L),
        reader.segments().holding(wanted, 1_000).stream()
            .map(one -> one.map(Segment::base).orElse(-1L))
            .toList());
    assertEquals(3, reader.segments().holding(wanted, FRAME_BYTES + 1).size());
  }

  private static byte[] keys(long... lows) {
    var bytes = ByteBuffer.allocate(16 * lows.length);
    for (long low : lows) {
      bytes.putLong(0).putLong(low);
    }
    return bytes.array();
  }

  @Test
  void entriesAreWrittenRemovedAndSummed() throws SQLException {
    var key = entry(EntryKey.Kind.KV, "k", "1");
    var timer = entry(EntryKey.Kind.TIMER, "t", "2");
    write(
        commit -> commit.entries.add(key, 1, key.bytes()),
        commit -> commit.entries.add(timer, 1, timer.bytes()),
        commit -> commit.entries.mark(epoch, start));
    var wanted = List.of(key.key(), entry(EntryKey.Kind.KV, "no", "").key(), timer.key());
    var found = new ArrayList<>(reader.entries(wanted, 1));
    found.sort(Comparator.comparing(entry -> entry.key().kind()));
    assertEquals(
        List.of(key.withoutValue(), timer.withoutValue()),
        List.of(found.get(0).withoutValue(), found.get(1)));
    assertArrayEquals(key.value(), found.getFirst().value());
    write(
        commit -> commit.entries.add(timer.withoutValue(), -1, -timer.bytes()),
        commit -> commit.entries.mark(epoch, start + 1));
    assertEquals(List.of(), reader.entries(List.of(timer.key()), 1));
    try (var snapshot = storage().snapshot()) {
      assertEquals(start + 1, snapshot.lastEntryVersion());
      assertEquals(
          List.of(new EntrySum(tenant, "kv", 1, key.bytes())),
          snapshot.entrySums().stream().filter(sum -> sum.tenant().equals(tenant)).toList());
    }
  }

  @Test
  void theQueuesAndPartitionsOfTimersAreReadInPages() throws SQLException {
    long version = start;
    for (var name : List.of("a1", "a2", "a3", "b1")) {
      var key = new EntryKey(tenant, EntryKey.Kind.TIMER, name.substring(0, 1), name);
      var attributes = "{\"partition\":\"p\\\"" + name + "\"}";
      var timer = new Entry(key, version++, 1, 2, 3, 1, attributes, new byte[1]);
      write(
          commit -> commit.entries.add(timer, 1, 1),
          commit -> commit.entries.mark(epoch, timer.version()));
    }
    assertEquals(List.of(new TimerName("a2", "p\"a2")), reader.timerNames(tenant, "a", "a1", 1));
    assertEquals(List.of(new TimerName("b", "b")), reader.timerNames(tenant, null, "a", 9));
    assertEquals(List.of(), reader.timerNames(UUID.randomUUID(), null, "", 9));
  }

  @Test
  void aReadOfEntriesBringsTheSmallestValuesUpToItsBound() throws SQLException {
    var keys = new ArrayList<EntryKey>();
    for (int bytes : List.of(40, 10, 30, 20)) {
      var key = new EntryKey(tenant, EntryKey.Kind.KV, "space", "k" + bytes);
      var entry = new Entry(key, start, 1, 2, Entry.NEVER, bytes, "", new byte[bytes]);
      write(
          commit -> commit.entries.add(entry, 1, bytes),
          commit -> commit.entries.mark(epoch, start + keys.size()));
      keys.add(key);
    }

    var found = reader.entries(keys, 31);

    assertEquals(4, found.size());
    var valued = found.stream().filter(entry -> entry.value() != null);
    assertEquals(List.of(10, 20, 30), valued.map(entry -> entry.value().length).sorted().toList());
  }

  private Entry entry(EntryKey.Kind kind, String key, String value) {
    var address = new EntryKey(tenant, kind, "space", key);
    return new Entry(address, start, 1, 2, Entry.NEVER, 30, "{}", value.getBytes(UTF_8));
  }

  @Test
  void deadLettersAndTracesAreSummed() throws SQLException {
    var letters = List.of(deadLetter(), deadLetter(), deadLetter());
    write(commit -> commit.deadLetters.addAll(letters), commit -> commit.traces.add(trace()));
    write(commit -> commit.deadLettersGone.add(letters.getFirst().id()));
    try (var snapshot = storage().snapshot();
        var stored = reader.queues()) {
      var sum = new DeadLetterSum(id, id, 2, 2 * letters.getFirst().storedBytes());
      assertEquals(List.of(sum), stored.deadLetterSums(new long[] {id}));
      assertTrue(snapshot.traceSums().contains(new TraceSum(tenant, trace().storedBytes())));
    }
  }

  private DeadLetterRow deadLetter() {
    var text = "\"text\"".getBytes(UTF_8);
    var letter = UUID.randomUUID();
    return new DeadLetterRow(
        letter, id, id, "g", 0, letter, text, text, "why", 1, 1, null, null, text);
  }

  private TraceRow trace() {
    var text = "t".getBytes(UTF_8);
    return new TraceRow(
        tenant, tenant, id, tenant, tenant, text, "g", "info", "{}", List.of("n"), 1);
  }

  private static List<Long> bases(List<Segment> segments) {
    return segments.stream().map(Segment::base).toList();
  }

  @Test
  void aPageReadsTheOpenMessagesOfTheGivenGroupsOnly() throws SQLException {
    var row = open(0, 1, 0);
    write(commit -> commit.cursor(cursor(1, -1, 0)), commit -> commit.open.opened.add(row));
    var found = new ArrayList<OpenRow>();

    reader.paged().openMessages(new long[] {id}, new long[] {-1}, found::add);
    assertEquals(List.of(), found);
    reader.paged().openMessages(new long[] {id, id}, new long[] {-1, row.groupId()}, found::add);
    assertEquals(List.of(row, row), found);
  }

  @Test
  void aPagedOutPartitionIsFoundButNotLoadedUntilItIsPagedIn() throws SQLException {
    var contents = new Contents(0, 2, 1, 8, start, start + 5, false);
    var deferred = new DeferredTotals(4, 1_400, 2);
    for (long time : List.of(-1L, start)) {
      write(
          commit ->
              commit.paging.pagedOut.add(
                  new PagedRow(id, contents, 3, start + 9, start + 11, start + 13, deferred, true)),
          commit ->
              commit.paging.states.add(new PagingRow(id, new byte[] {1}, new long[] {0, time})));
    }
    var expected =
        List.of(
            new PagedRows.Row(
                partition(id), contents, 3, start + 9, start + 11, start + 13, deferred));
    var states = new ArrayList<String>();
    try (var stored = reader.queues()) {
      stored.queues(List.of(tenant), (_, _) -> {}, row -> states.add(Arrays.toString(row.times())));
    }

    assertEquals(List.of("[0, " + start + "]"), states);
    assertEquals(null, partition());
    assertEquals(0, reader.paged().countLoaded(id));
    assertEquals(expected, reader.paged().named(new long[] {id, id}, List.of("p", "missing")));
    assertEquals(expected, reader.paged().numbered(new long[] {id, -1}));

    write(commit -> commit.paging.pagedIn.add(id));
    assertEquals(new StoredPartition(partition(id), contents, 2, start + 13), partition());
    assertEquals(
        DeferredTotals.NONE, reader.paged().numbered(new long[] {id}).getFirst().deferred());
    write(commit -> commit.paging.idleOffsets.put(id, 5L));
    assertEquals(5, partition().idleOffset());
    write(commit -> commit.paging.lastDueMicros.put(id, start + 20));
    assertEquals(start + 20, partition().lastDueMicros());
    assertEquals(List.of(), walk(Order.LAST_DUE, Position.START));
    assertEquals(List.of(), reader.paged().page(id, Order.LAST_WRITE, Position.START, 9));
    assertEquals(List.of(), walk(Order.DUE, Position.START));
  }

  @Test
  void pagesFollowTheirTimeAndThenTheCodePointsOfTheNames() throws SQLException {
    var names = List.of("\uD83D\uDE00", "\uFFFD", "a", "B", "empty");
    for (int i = 0; i < names.size(); i++) {
      var row = new PartitionRow(id + 2 + i, id, names.get(i), start);
      var contents =
          new Contents(0, i < 4 ? 1 : 0, 1, 8, start - i, i < 2 ? start : start + 1, false);
      long dueMicros = i < 2 ? start + i : 0;
      long lastDueMicros = i == 2 ? start : 0;
      write(
          commit -> commit.partitions.add(row),
          commit ->
              commit.paging.pagedOut.add(
                  new PagedRow(
                      row.id(),
                      contents,
                      1,
                      start,
                      dueMicros,
                      lastDueMicros,
                      DeferredTotals.NONE,
                      true)));
    }
    var byWrite = List.of(names.get(1), names.get(0), "B", "a", "empty");

    assertEquals(
        List.of("B", "a", "empty", "p", names.get(1), names.get(0)),
        walk(Order.NAME, Position.START));
    assertEquals(byWrite, walk(Order.LAST_WRITE, Position.START));
    assertEquals(byWrite.reversed(), walk(Order.LAST_WRITE_DESCENDING, Position.END));
    assertEquals(names.subList(0, 4).reversed(), walk(Order.OLDEST_MESSAGE, Position.START));
    assertEquals(List.of("empty"), walk(Order.LAST_USE, Position.START));
    assertEquals(names.subList(0, 2), walk(Order.DUE, Position.START));
    assertEquals(List.of("a"), walk(Order.LAST_DUE, Position.START));
  }

  @Test
  void candidatesComeByIdAndASearchThatStopsEarlyNamesItsLastPartition() throws SQLException {
    var names = List.of("ready", "unready", "old", "older", "last");
    for (int i = 0; i < names.size(); i++) {
      var identity = new PartitionRow(id + 2 + i, id, names.get(i), start);
      long written = identity.name().startsWith("old") ? start : start + 9 - i;
      var contents = new Contents(0, 1, 1, 8, written, written, false);
      var row = new PagedRow(identity.id(), contents, 1, start, 0, 0, DeferredTotals.NONE, i != 1);
      write(commit -> commit.partitions.add(identity), commit -> commit.paging.pagedOut.add(row));
    }

    assertEquals(List.of("ready", "last"), candidates(0, false, 9, 9));
    assertEquals(List.of("ready", "unready"), candidates(0, true, 9, 2));
    assertEquals(List.of("older"), candidates(id + 2, false, 2, 9));
    write(commit -> commit.paging.pagedIn.add(id + 6));
    assertEquals(List.of(), candidates(id + 3, true, 9, 9));
  }

  @Test
  void candidatesCanLeaveOutThePartitionsThatAGroupHasFinished() throws SQLException {
    var names = List.of("finished", "behind", "unread", "deferred", "moved", "finished too");
    for (int i = 0; i < names.size(); i++) {
      var identity = new PartitionRow(id + 2 + i, id, names.get(i), start);
      var contents = new Contents(0, 2, 1, 8, start, start, false);
      var deferred = i == 3 ? new DeferredTotals(1, 8, 0) : DeferredTotals.NONE;
      var row = new PagedRow(identity.id(), contents, i == 4 ? 1 : 2, start, 0, 0, deferred, true);
      var cursor =
          new CursorRow(
              identity.id(), i == 2 ? id + 1 : id, 1, i == 1 ? 0 : 1, 0, 0, 0, 0, 0, 0, 0);
      write(
          commit -> commit.partitions.add(identity),
          commit -> commit.cursor(cursor),
          commit -> commit.paging.pagedOut.add(row));
    }

    assertEquals(
        names.subList(1, 5), names(new PagedRows.Candidates(id, 0, 0, false, 9, 9, id, 2)));
    assertEquals(
        names.subList(0, 1), names(new PagedRows.Candidates(id, 0, 0, false, 1, 9, id, 2)));
  }

  private List<String> candidates(long afterId, boolean withUnready, int scannedMax, int rowsMax)
      throws SQLException {
    var wanted =
        new PagedRows.Candidates(id, afterId, start + 1, withUnready, scannedMax, rowsMax, 0, 0);
    return names(wanted);
  }

  private List<String> names(PagedRows.Candidates wanted) throws SQLException {
    return reader.paged().candidates(wanted).stream().map(row -> row.identity().name()).toList();
  }

  @Test
  void aScanAddsUpTheSummablePartitionsAndNamesTheOthers() throws SQLException {
    var summed = new Contents(2, 9, 3, 100, start, start + 7, false);
    var rows =
        List.of(
            new PagedRow(id + 2, summed, 2, start, 0, 0, DeferredTotals.NONE, true),
            new PagedRow(id + 3, summed, 1, start, 0, 0, DeferredTotals.NONE, true),
            new PagedRow(id + 4, summed, 3, start, 0, 0, DeferredTotals.NONE, true),
            new PagedRow(
                id + 5,
                new Contents(2, 9, 3, 100, start - 1, start + 7, false),
                2,
                start,
                0,
                0,
                DeferredTotals.NONE,
                true),
            new PagedRow(
                id + 6,
                new Contents(9, 9, 0, 0, 0, start + 7, false),
                2,
                start,
                0,
                0,
                DeferredTotals.NONE,
                true),
            new PagedRow(id + 7, summed, 2, start, 0, 0, DeferredTotals.NONE, true));
    var names = List.of("a", "b purged", "c later epoch", "d older", "e empty", "f");
    for (var row : rows) {
      var identity = new PartitionRow(row.partitionId(), id, names.get(rows.indexOf(row)), start);
      write(commit -> commit.partitions.add(identity), commit -> commit.paging.pagedOut.add(row));
    }
    var summable = new PagedRows.Summable(2, 3, start);
    var others = Set.of(id + 4, id + 5);

    for (var size : List.of(new StoredSize(0), new StoredSize(3), new StoredSize(900))) {
      var scan = new PagedRows.Scan(id, Position.START, 9, summable, size);
      long bytes = 100 + size.overheadBytes(3, 7, 7);
      assertEquals(
          new PagedRows.Sum(6, 2, 14, 2 * bytes, others, Position.END), reader.paged().sum(scan));
      assertEquals(
          new PagedRows.Sum(5, 1, 7, bytes, others, new Position(start + 7, "e empty")),
          reader.paged().sum(scan.limit(5)));
    }
    var behindAll =
        new PagedRows.Scan(id, new Position(start + 7, "f"), 9, summable, new StoredSize(0));
    assertEquals(
        new PagedRows.Sum(0, 0, 0, 0, Set.of(), Position.END), reader.paged().sum(behindAll));

    for (var row : List.of(rows.get(0), rows.get(1), rows.get(4))) {
      var withJob =
          new PagedRow(
              row.partitionId(),
              row.contents(),
              row.epoch(),
              start,
              0,
              start,
              new DeferredTotals(1, 350, 1),
              true);
      write(commit -> commit.paging.pagedOut.add(withJob));
    }
    var all = new PagedRows.Scan(id, Position.START, 9, summable, new StoredSize(0));
    assertEquals(Set.of(id + 2, id + 4, id + 5, id + 6), reader.paged().sum(all).otherIds());
  }

  private List<String> walk(Order order, Position from) throws SQLException {
    var names = new ArrayList<String>();
    for (var page = reader.paged().page(id, order, from, 1);
        !page.isEmpty();
        page = reader.paged().page(id, order, page.getLast().positionIn(order), 1)) {
      names.add(page.getFirst().identity().name());
    }
    return names;
  }
}
