package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.rule.DedupWindow;
import dev.queencell.broker.storage.Slice;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests which database reads deduplication makes, and how often. A second tenant has other messages
 * under the same partition names and keys.
 */
@Timeout(120)
class DedupLoadIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final UUID OTHER = UUID.fromString("22222222-2222-4222-8222-222222222222");
  private static final int KEYS_IN_MEMORY = 4_000;
  private static final int SMALL = 100;
  private static final int LARGE = 3_000;

  private EngineFixture cell;

  @BeforeEach
  void open() {
    cell = new EngineFixture(DATABASE, 1 << 20, (long) KEYS_IN_MEMORY * DedupWindow.ENTRY_BYTES);
  }

  @AfterEach
  void close() {
    cell.close();
  }

  private List<PushOutcome> push(UUID tenant, String queue, String partition, int from, int to) {
    var items = new ArrayList<PushItem>();
    for (int key = from; key < to; key++) {
      items.add(new PushItem(queue, partition, Slice.utf8("k" + key), null, Slice.utf8("" + key)));
    }
    return cell.engine.push(tenant, items);
  }

  private void assertPushed(String queue, String partition, int from, int to, Status status) {
    for (var outcome : push(TENANT, queue, partition, from, to)) {
      assertEquals(status, outcome.status());
    }
    cell.neighbour.push(queue, partition);
  }

  private long reads() {
    return cell.engine.stats().coldReads();
  }

  private static long indexed(String queue) throws SQLException {
    return DATABASE.number(
        "SELECT count(*) FROM queen.transaction_keys k JOIN queen.partitions p ON p.id ="
            + " k.partition_id JOIN queen.queues q ON q.id = p.queue_id WHERE q.tenant = '%s'"
                .formatted(TENANT)
            + " AND q.name = '%s'".formatted(queue));
  }

  @Test
  void aWindowThatFitsMemoryIsReadOnceInATermAndNotIndexed() throws Exception {
    assertPushed("fits", "p", 0, SMALL, Status.QUEUED);
    push(OTHER, "fits", "p", 0, SMALL + 50);
    cell.restart();
    long before = reads();
    for (int key = SMALL; key < SMALL + 20; key++) {
      assertPushed("fits", "p", key, key + 1, Status.QUEUED);
    }
    assertEquals(before + 1, reads());
    assertPushed("fits", "p", 0, SMALL + 20, Status.DUPLICATE);
    assertEquals(0, indexed("fits"));
  }

  @Test
  void theKeysOfAForgottenWindowAreIndexedOnceAndEachPushProbesForItsOwn() throws Exception {
    assertPushed("grows", "p", 0, LARGE, Status.QUEUED);
    push(OTHER, "grows", "p", 0, LARGE + 50);
    // Both don't fit in memory, so the earlier windows are evicted.
    assertPushed("grows", "q", 0, LARGE, Status.QUEUED);
    cell.restart();
    // Once in a term it is not read whole either, as it is more than half of what memory holds.
    assertPushed("grows", "p", LARGE, LARGE + 1, Status.QUEUED);
    assertEquals(LARGE, indexed("grows"));
    long before = reads();
    for (int push = 1; push <= 30; push++) {
      assertPushed("grows", "p", LARGE + push, LARGE + push + 1, Status.QUEUED);
    }
    assertEquals(before + 30, reads(), "a probe for each push");
    assertEquals(LARGE, indexed("grows"));
    assertPushed("grows", "p", LARGE - 10, LARGE + 31, Status.DUPLICATE);
    assertPushed("grows", "p", 0, 10, Status.DUPLICATE);
    cell.restart();
    assertPushed("grows", "p", LARGE - 10, LARGE + 31, Status.DUPLICATE);
    assertPushed("grows", "p", LARGE + 31, LARGE + 32, Status.QUEUED);
    assertTrue(indexed("grows") <= LARGE + 32);
  }

  /** Pushes UUIDv7 of consecutive milliseconds, but for those that look minted by the broker. */
  private void assertTimedPushed(String queue, int from, int to, Status status) {
    var items =
        IntStream.range(from, to)
            .mapToObj(ms -> new UUID((long) ms << 16 | 0x7000, Long.MIN_VALUE))
            .filter(id -> !IdMint.isMinted(TransactionKey.of(id)))
            .map(id -> new PushItem(queue, "p", Slice.utf8(id.toString()), null, Slice.utf8("1")))
            .toList();
    cell.engine.push(TENANT, items).forEach(outcome -> assertEquals(status, outcome.status()));
  }

  @Test
  void newKeysWithATimeNeedNoReadBeyondTheBudgetAndOldOnesAreStillFound() throws Exception {
    int keys = 10 * KEYS_IN_MEMORY;
    assertPushed("timed", "small", 0, SMALL, Status.QUEUED);
    assertPushed("timed", "p", 0, 1, Status.QUEUED);
    long before = reads();
    for (int from = 0; from < keys; from += 1_000) {
      assertTimedPushed("timed", from, from + 999, Status.QUEUED);
    }
    assertPushed("timed", "small", SMALL, SMALL + 1, Status.QUEUED);
    assertEquals(before, reads(), "neither the flood nor the window beside it reads");
    for (int term = 0; term < 2; term++) {
      for (int old : List.of(0, 16_990, keys - 10)) {
        assertTimedPushed("timed", old, old + 5, Status.DUPLICATE);
      }
      assertTimedPushed("timed", 999, 1_000, term == 0 ? Status.QUEUED : Status.DUPLICATE);
      cell.restart();
    }
    before = reads();
    assertTimedPushed("timed", keys, keys + 10, Status.QUEUED);
    assertEquals(before + 1, reads(), "a new term reads the stored ranges");
    assertEquals(0, indexed("timed"));
    assertPushed("timed", "p", 0, 1, Status.DUPLICATE);
  }

  @Test
  void producersThatRaceWithTheSameKeysBeyondTheBudgetStoreEachOnce() throws Exception {
    int keys = 2 * KEYS_IN_MEMORY;
    Callable<Long> producer =
        () ->
            IntStream.range(0, keys / 200)
                .mapToObj(batch -> push(TENANT, "race", "p", batch * 200, batch * 200 + 200))
                .flatMap(List::stream)
                .filter(outcome -> outcome.status() == Status.QUEUED)
                .count();
    long queued = 0;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var count : threads.invokeAll(List.of(producer, producer, producer))) {
        queued += count.get();
      }
    }
    assertEquals(keys, queued);
    assertPushed("race", "p", 0, 10, Status.DUPLICATE);
  }

  @Test
  void indexedKeysOfADeletedQueueAreNobodysDuplicates() throws Exception {
    assertPushed("gone", "p", 0, LARGE, Status.QUEUED);
    cell.restart();
    assertPushed("gone", "p", 0, 1, Status.DUPLICATE);
    assertEquals(LARGE, indexed("gone"));
    assertTrue(cell.engine.deleteQueue(TENANT, "gone"));
    assertPushed("gone", "p", 0, 10, Status.QUEUED);
    cell.restart();
    assertPushed("gone", "p", 0, 10, Status.DUPLICATE);
    assertEquals(0, indexed("gone"));
  }

  @Test
  void aRetryOverColdPartitionsGetsItsOriginalIdsWithThreeReadsForEach() {
    var items =
        IntStream.range(0, 3_003)
            .mapToObj(
                i -> new PushItem("retry", "p" + i % 3, Slice.utf8("k" + i), null, Slice.utf8("1")))
            .toList();
    var first = new ArrayList<>(cell.engine.push(TENANT, items.subList(0, 1_000)));
    first.addAll(cell.engine.push(TENANT, items.subList(1_000, items.size())));
    push(OTHER, "retry", "p0", 0, SMALL);
    cell.restart();
    long before = reads();
    var again = cell.engine.push(TENANT, items.reversed()).reversed();
    for (int i = 0; i < items.size(); i++) {
      assertEquals(first.get(i).messageId(), again.get(i).messageId());
    }
    assertEquals(
        before + 1 + 9, reads(), "all tails, then each window's size, its keys, and the ids");
    cell.neighbour.push("retry", "p0");
  }
}
