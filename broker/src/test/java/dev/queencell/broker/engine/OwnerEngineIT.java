package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.request;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.CommitProbe;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.broker.storage.journal.PostgresStorage;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.testsupport.TestDatabase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the engine behaviour that needs PostgreSQL and the real writer thread. */
@Timeout(120)
class OwnerEngineIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int WAIT_MS = 60_000;

  private static EngineFixture cell;

  @BeforeAll
  static void open() {
    cell = new EngineFixture(DATABASE, 8 << 20);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  /** A pop that waits for one partition. */
  private static CompletableFuture<PopResult> pin(String queue, String partition) {
    var group = PopRequest.QUEUE_MODE;
    var request =
        PopRequests.plain(
            TENANT, queue, partition, null, null, group, 10, 1, false, WAIT_MS, 300, false, null);
    return cell.engine.pop(request).result();
  }

  /** A pop that waits for any queue of a namespace. */
  private static PopTicket park(String namespace, String group) {
    return cell.engine.pop(
        PopRequests.plain(
            TENANT, null, null, namespace, null, group, 10, 1, false, WAIT_MS, 300, false, null));
  }

  private static List<EngineFixture.Got> got(CompletableFuture<PopResult> pop) throws Exception {
    return EngineFixture.got(pop.get(30, TimeUnit.SECONDS));
  }

  @Test
  void ofACommitThatOnlyTracedItIsKnownWhetherItHappened() throws Exception {
    var message = UUID.randomUUID();
    var trace =
        new History.Trace(message.toString(), Slice.utf8("t"), "g", "info", "{}", List.of());
    var id =
        new HistoryCalls(cell.engine.calls())
            .record(TENANT, trace, false, QueueCaps.NONE)
            .orElseThrow();
    var database = BrokerDatabase.sessions(DATABASE);
    try (var snapshot = new PostgresStorage(database, CommitWatch.NONE).snapshot()) {
      for (var probed : List.of(id, message)) {
        var commit = new Commit();
        commit.traces.add(
            new TraceRow(
                probed, TENANT, 0, message, message, new byte[0], "g", "info", "{}", List.of(), 1));
        assertEquals(probed.equals(id), CommitProbe.happened(snapshot, commit));
      }
    }
  }

  @Test
  void largeGatheringsGoByCopyAndComeBackWhole() throws Exception {
    var items = new ArrayList<PushItem>();
    for (int i = 0; i < 500; i++) {
      items.add(
          new PushItem(
              "copy",
              "p" + i,
              null,
              null,
              dev.queencell.broker.storage.Slice.utf8("\"" + "x".repeat(300) + i + "\"")));
    }
    assertTrue(cell.engine.push(TENANT, items).stream().allMatch(o -> o.status() == Status.QUEUED));
    var all =
        PopRequests.plain(
            TENANT,
            "copy",
            null,
            null,
            null,
            PopRequest.QUEUE_MODE,
            1_000,
            0,
            true,
            0,
            0,
            false,
            null);
    assertEquals(500, cell.pop(all).size());
    assertNull(cell.engine.pop(all).result().get().leaseId());
  }

  @Test
  void aCursorThatIsMovedBackWakesThePopOfItsPartition() throws Exception {
    var queue = "rewound";
    cell.push(queue, "mine", "a");
    cell.ackAll(got(pin(queue, "mine")));
    var waiting = pin(queue, "mine");
    cell.seek(PopRequest.QUEUE_MODE, queue, "mine", Instant.EPOCH);
    assertEquals(List.of("a"), texts(got(waiting)));
  }

  @Test
  void onlyTheConsumersOfAPartitionAreLookedAtWhenItGetsAMessage() throws Exception {
    var queue = "pinned";
    var others = new ArrayList<PopTicket>();
    for (int i = 0; i < 10_000; i++) {
      others.add(
          cell.engine.pop(
              PopRequests.plain(
                  TENANT,
                  queue,
                  "other" + i,
                  null,
                  null,
                  PopRequest.QUEUE_MODE,
                  1,
                  1,
                  false,
                  WAIT_MS,
                  0,
                  false,
                  null)));
    }
    // Twice, since a first time loads classes.
    for (int round = 0; round < 2; round++) {
      long before = WriterThreads.allocatedBytes();
      var waiting = pin(queue, "mine");
      cell.push(queue, "mine", "a");
      cell.ackAll(got(waiting));
      long allocated = WriterThreads.allocatedBytes() - before;
      System.out.printf("%,d bytes beside %,d waiting consumers%n", allocated, others.size());
      assertTrue(round == 0 || allocated < 20L * others.size(), "bytes: " + allocated);
    }
    others.forEach(PopTicket::cancel);
  }

  @Test
  void whatAMessageCostsDoesNotGrowWithThoseWhoWaitForOthers() throws Exception {
    int queues = 500;
    int consumers = 500;
    for (int i = 0; i < queues; i++) {
      cell.push("many.q" + i, "p", "before");
    }
    var waiting = new ArrayList<PopTicket>();
    for (int i = 0; i < consumers; i++) {
      waiting.add(park("many", "g" + i % 2));
    }
    // Every queue gives its message to a consumer of each group; what is left waits.
    for (int i = 0; i < 2 * queues; i++) {
      assertEquals(List.of("before"), texts(got(waiting.get(i).result())));
      waiting.add(park("many", "g" + i % 2));
    }
    // Twice, since a first time loads classes.
    for (int round = 0; round < 2; round++) {
      long before = WriterThreads.allocatedBytes();
      cell.push("many.new" + round, "p", "now");
      cell.push("many.q7", "round" + round, "now");
      long allocated = WriterThreads.allocatedBytes() - before;
      System.out.printf("%,d bytes beside %,d consumers%n", allocated, consumers);
      assertTrue(round == 0 || allocated < 800L * consumers, "bytes: " + allocated);
    }
    waiting.forEach(PopTicket::cancel);
  }
}
