package dev.queencell.broker.features.browse;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.StoredLog;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Rows.SegmentRow;
import dev.queencell.broker.storage.SegmentCodec;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.journal.MemoryStorage;
import dev.queencell.platform.Json;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

/** Tests which segments the search for a job reads, in a partition of tables in memory. */
class JobSearchTest {
  private static final long PARTITION = 1;
  private static final long START_MS = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();
  private static final int HOUR_MS = 3_600_000;

  /** Every id is padded to the length of a UUID, so that all messages have one size. */
  private static final int MESSAGE_BYTES = frames("x").length;

  private final MemoryStorage storage = new MemoryStorage(() -> 0);
  private QueueOptions options = QueueOptions.defaults(60);
  private Timeline timeline = Timeline.STEADY;
  private long firstOffset;
  private long nextOffset;
  private long nowMs = START_MS;

  /** The outcome of a search; the offset is -1 for none. */
  private record Outcome(long offset, long searchedMessages, boolean complete) {}

  @Test
  void aLibrarysIdCostsTheSameBehindAHundredPushesAndBehindAHundredThousand() {
    pushOthers(1_000, 1);
    // The job reaches the broker 5 ms after its id was generated.
    var id = uuid7(nowMs - 5);
    push(id);
    pushOthers(100, 1);
    var behindFew = search(id, null);

    pushOthers(99_900, 1);

    assertEquals(new Outcome(1_000, 10, true), behindFew);
    assertEquals(behindFew, search(id, null));
  }

  @Test
  void aMissEndsAtTheBoundWhereverItBegins() {
    pushOthers(2 * IdSearch.SEGMENTS_MAX, 100);
    var bounded = new Outcome(-1, IdSearch.SEGMENTS_MAX, false);

    assertEquals(bounded, search("absent", null));
    assertEquals(bounded, search(uuid7(START_MS), null));
    assertEquals(bounded, search(uuid7(START_MS + 500_000), null));
  }

  @Test
  void aCompleteMissReadsEachSegmentOnce() {
    pushOthers(300, 10_000);

    assertEquals(new Outcome(-1, 300, true), search(uuid7(START_MS + 1_500_000), null));
  }

  @Test
  void anIdFromAWrongClockIsFoundFromTheNewestMessage() {
    pushOthers(200, 60_000);
    var early = uuid7(nowMs - HOUR_MS);
    var late = uuid7(nowMs + HOUR_MS);
    push(early);
    push(late);
    pushOthers(200, 60_000);

    assertEquals(200, search(early, null).offset);
    assertEquals(201, search(late, null).offset);
  }

  @Test
  void theTimeOfSendingChoosesAmongJobsWithOneId() {
    for (int i = 0; i < 3; i++) {
      push("daily");
      nowMs += 60_000;
    }

    assertEquals(2, search("daily", null).offset);
    assertEquals(0, search("daily", Instant.ofEpochMilli(START_MS + 1_000)).offset);
    assertEquals(1, search("daily", Instant.ofEpochMilli(START_MS + 59_000)).offset);
  }

  @Test
  void anIdIsFoundAtOnceWhenTheStoredTimesDifferFromTheWallClock() {
    pushOthers(100, 60_000);
    var id = uuid7(nowMs - HOUR_MS);
    push(id);
    nowMs += 60_000;
    pushOthers(100, 60_000);

    timeline = new Timeline(List.of(new Timeline.Period(0, HOUR_MS * 1_000L, 0)));
    assertEquals(new Outcome(100, 1, true), search(id, null));

    timeline = Timeline.STEADY;
    var moved = (ObjectNode) Json.mapper().readTree(OptionsJson.write(options));
    moved.putObject("timeShift").put("totalMicros", HOUR_MS * 1_000L).put("latestMicros", 0);
    options = OptionsJson.read(moved.toString());
    assertEquals(new Outcome(100, 2, true), search(id, null));
  }

  @Test
  void aPurgeInsideASegmentHidesOnlyTheMessagesBeforeIt() {
    push("purged", "kept");
    pushOthers(20, 1);
    firstOffset = 1;

    assertEquals(1, search("kept", null).offset);
    assertEquals(new Outcome(-1, 22, true), search("purged", null));
  }

  private Outcome search(String id, Instant sentAt) {
    var partition =
        new PartitionState(PARTITION, null, "p", "q", null, null, options, firstOffset, nextOffset);
    var log = new StoredLog(partition, Source.of(PARTITION), List.of());
    var search = new JobSearch(new MemoryJobRows(storage, () -> {}), log, timeline, padded(id));
    long offset = search.find(sentAt).map(JobState.Stored::offset).orElse(-1L);
    return new Outcome(
        offset, search.segments.searchedBytes() / MESSAGE_BYTES, search.segments.isComplete());
  }

  /** Pushes single messages, with a pause after each. */
  private void pushOthers(int count, long pauseMs) {
    for (int i = 0; i < count; i++) {
      push("other");
      nowMs += pauseMs;
    }
  }

  private void push(String... ids) {
    var row =
        new SegmentRow(
            PARTITION,
            nextOffset,
            ids.length,
            SegmentCodec.RAW,
            (short) 0,
            nowMs * 1_000,
            frames(ids));
    storage.segmentsOf(PARTITION).put(nextOffset, row);
    nextOffset += ids.length;
  }

  private static byte[] frames(String... ids) {
    var frames = new Frames.Writer(128);
    for (var id : ids) {
      frames.add(new UUID(1, 1), Slice.utf8(padded(id)), null, null, Slice.utf8("1"), 0, null);
    }
    return frames.toBytes();
  }

  private static String padded(String id) {
    return "%-36s".formatted(id);
  }

  private static String uuid7(long epochMs) {
    return new UUID(epochMs << 16 | 0x7000, Long.MIN_VALUE).toString();
  }
}
