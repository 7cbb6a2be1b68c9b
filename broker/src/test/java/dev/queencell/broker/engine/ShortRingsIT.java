package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rings for lifetimes of minutes, on a clock that skips a period at a time. */
@Timeout(180)
class ShortRingsIT {
  private static final RetentionConfig FAST = new RetentionConfig(20, 7, 30, 30);

  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  @BeforeEach
  void reset() throws Exception {
    DATABASE.reset();
  }

  /** Keeps a queue's completed messages and its deduplication keys for so long. */
  private static void keep(EngineFixture cell, String queue, int seconds) {
    var options =
        Json.object()
            .put("retentionEnabled", true)
            .put("completedRetentionSeconds", seconds)
            .put("dedupWindowSeconds", seconds);
    cell.engine.configure(TENANT, queue, null, null, options, false);
  }

  /** The rows of the first tenant's queue in a table, which may be one slot. */
  private static long rows(String table, String queue) {
    return DATABASE.number(
        """
        SELECT count(*) FROM queen.%s r
        JOIN queen.partitions p ON p.id = r.partition_id JOIN queen.queues q ON q.id = p.queue_id
        WHERE q.tenant = '%s' AND q.name = '%s'
        """
            .formatted(table, TENANT, queue));
  }

  private static long newestClosing(Ring ring) {
    return DATABASE.number(
        """
        SELECT coalesce(max(closed_at_micros), 0) FROM queen.buckets
        WHERE kind = '%s' AND bucket BETWEEN %d AND %d AND closed_at_micros < %d
        """
            .formatted(ring.kind.table, ring.firstSlot, ring.lastSlot, Long.MAX_VALUE));
  }

  /** Lets a period pass, and waits until the ring's new rows go to another slot. */
  private static void turn(EngineFixture cell, Ring ring) {
    long before = newestClosing(ring);
    cell.pass(ring.periodSeconds * 1_000L);
    Await.until("the ring has turned", () -> newestClosing(ring) > before);
  }

  @Test
  void keysOfAShortWindowStayForThreePeriodsAtMost() {
    try (var cell = new EngineFixture(DATABASE, 1, FAST)) {
      keep(cell, "events", 300);
      for (int period = 1; period <= 10; period++) {
        cell.pushWithId("events", "p", "key-" + period, "x");
        turn(cell, Ring.HASHES_MINUTES);
        long kept = Math.min(period, 2);
        Await.until("older keys are gone", () -> rows("transaction_hashes", "events") == kept);
      }
    }
  }

  @Test
  void aConsumerThatIsDownForAnHourDoesNotStopTheRing() throws Exception {
    try (var cell = new EngineFixture(DATABASE, 1, FAST)) {
      keep(cell, "busy", 300);
      keep(cell, "down", 300);
      var backlog = new ArrayList<String>();
      for (int period = 0; period < 30; period++) {
        backlog.add("x" + period);
        cell.push("down", "p", backlog.getLast());
        cell.push("busy", "p", "y");
        cell.ackAll(cell.pop("busy", 1));
        turn(cell, Ring.SEGMENTS_MINUTES);
      }
      Await.until("completed messages are gone", () -> rows("segments", "busy") <= 5);
      assertEquals(0, rows("segments_0", "busy"));
      assertEquals(backlog, texts(cell.pop("down", 100)));
    }
  }

  /** At one statement per interval, this backlog would take five minutes. */
  @Test
  void aBacklogLeavesItsSlotWithoutWaitingForTheInterval() {
    int partitions = 1_200;
    try (var cell = new EngineFixture(DATABASE, 1, new RetentionConfig(5_000, 20, 30, 30))) {
      keep(cell, "down", 300);
      cell.engine.push(
          TENANT,
          IntStream.range(0, partitions)
              .mapToObj(i -> new PushItem("down", "p" + i, null, null, Slice.utf8("1")))
              .toList());
      cell.push("down", "p0", "x");
      turn(cell, Ring.SEGMENTS_MINUTES);
      cell.pass(600_000);
      Await.until("the slot is free", () -> newestClosing(Ring.SEGMENTS_MINUTES) == 0);
      assertEquals(partitions + 1, rows("segments_0", "down"));
    }
  }

  @ParameterizedTest
  @CsvSource({"3600, 300", "300, 3600", "300, 86400", "30, 300", "300, 30"})
  void aQueueThatChangesItsRingsFindsItsOlderRows(int before, int after) throws Exception {
    try (var cell = new EngineFixture(DATABASE, 1, FAST)) {
      keep(cell, "events", before);
      cell.pushWithId("events", "p", "old", "a");
      keep(cell, "events", after);
      cell.pushWithId("events", "p", "new", "b");
      keep(cell, "events", Math.max(before, after));
      cell.restart();
      assertEquals(Status.DUPLICATE, cell.pushWithId("events", "p", "old", "c").status());
      assertEquals(Status.DUPLICATE, cell.pushWithId("events", "p", "new", "d").status());
      assertEquals(List.of("a", "b"), texts(cell.pop("events", 10)));
    }
  }
}
