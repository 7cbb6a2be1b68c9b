package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.engine.PopRequest.Width;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests how queue and group options affect pops when nearly everything is read from PostgreSQL, and
 * after a restart.
 */
@Timeout(120)
class EnginePopIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static EngineFixture cell;
  private String queue;

  @BeforeAll
  static void open() {
    cell = new EngineFixture(DATABASE, 100);
  }

  @BeforeEach
  void name(TestInfo test) {
    queue = test.getTestMethod().orElseThrow().getName();
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  private void configure(String options) {
    cell.engine.configure(
        TENANT, queue, "", "", (ObjectNode) Json.mapper().readTree(options), false);
  }

  private static PopRequest conflating(String queue, long waitMs) {
    return new PopRequest(
        TENANT,
        PopRequest.Source.of(queue),
        new PopRequest.Subscriber("g", false, null, true, false),
        new PopRequest.Batch(64, 1, Width.DEFAULT),
        new PopRequest.Lease(false, 0, null, Caller.UNKNOWN),
        waitMs,
        PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT)));
  }

  private List<Got> pop(long waitMs) throws Exception {
    return cell.pop(
        PopRequests.plain(
            TENANT, queue, null, null, null, "g", 100, 0, false, waitMs, 0, false, null));
  }

  private List<AckOutcome> ack(List<Got> messages, AckStatus status) {
    var items = new ArrayList<AckItem>();
    messages.forEach(m -> items.add(EngineFixture.item(m, status, m.leaseId())));
    return EngineResults.await(cell.engine.startAck(TENANT, Grants.ALL, "g", items));
  }

  private void restartWithMessagesADayOlder() {
    cell.engine.close();
    DATABASE.execute(
        "UPDATE queen.segments s SET created_at_micros = s.created_at_micros - 86400000000"
            + " FROM queen.partitions p JOIN queen.queues q ON q.id = p.queue_id"
            + " WHERE p.id = s.partition_id AND q.tenant = '%s' AND q.name = '%s'"
                .formatted(TENANT, queue));
    cell.start();
  }

  private long leases() {
    return DATABASE.number(
        "SELECT count(*) FROM queen.cursors c JOIN queen.groups g ON g.id = c.group_id"
            + " JOIN queen.queues q ON q.id = g.queue_id"
            + " WHERE c.lease_until IS NOT NULL AND q.tenant = '%s' AND q.name = '%s'"
                .formatted(TENANT, queue));
  }

  @Test
  void theNewestIsFoundThoughItIsCold() throws Exception {
    for (int i = 0; i < 150; i++) {
      cell.push(queue, "p", "m" + i);
    }
    cell.push(queue, "q", "other");
    var got = new ArrayList<Got>();
    for (var some = cell.pop(conflating(queue, 0));
        !some.isEmpty();
        some = cell.pop(conflating(queue, 0))) {
      got.addAll(some);
    }
    assertEquals(List.of("m149", "other"), texts(got).stream().sorted().toList());
    cell.restart();
    var long149 = got.stream().filter(m -> m.text().equals("m149")).toList();
    // The keys of the lease are read back: of its last message alone.
    assertEquals(149, ack(long149, AckStatus.COMPLETED).getFirst().conflated());
    assertEquals(List.of(), cell.pop(conflating(queue, 0)));
    assertTrue(cell.groups().list(TENANT, null).anyMatch(group -> group.conflation));
  }

  @Test
  void aDelayShowsTheNewestThatIsOldEnoughThoughItIsCold() throws Exception {
    configure("{\"delayedProcessing\":3600}");
    for (int i = 0; i < 70; i++) {
      cell.push(queue, "p", "m" + i);
    }
    assertEquals(List.of(), cell.pop(conflating(queue, 0)));
    configure("{\"delayedProcessing\":1}");
    cell.pass(1_001);
    var got = cell.pop(conflating(queue, 60_000));
    assertEquals(1, got.size());
    assertTrue(got.getFirst().text().startsWith("m"), got.toString());
  }

  @Test
  void whatIsTooOldIsSteppedOverThoughItIsCold() throws Exception {
    for (int i = 0; i < 100; i++) {
      cell.push(queue, "p", "old" + i);
    }
    pop(0);
    configure("{\"ttl\":3600}");
    restartWithMessagesADayOlder();
    cell.seek("g", queue, null, java.time.Instant.EPOCH);
    cell.push(queue, "p", "young");
    assertEquals(List.of("young"), texts(pop(0)));
    cell.restart();
    assertEquals(
        100,
        DATABASE.number(
            "SELECT max(c.committed) + 1 FROM queen.cursors c JOIN queen.groups g"
                + " ON g.id = c.group_id WHERE g.name = 'g' AND g.queue_id ="
                + " (SELECT id FROM queen.queues WHERE tenant = '%s' AND name = '%s')"
                    .formatted(TENANT, queue)));
  }

  @Test
  void whatIsNotYetDueIsNoneOfTheOldThoughItIsCold() throws Exception {
    for (int i = 0; i < 30; i++) {
      int delaySeconds = i == 20 ? 2 * 86_400 : 0;
      var text = Slice.utf8("\"m" + i + '"');
      cell.engine.push(
          TENANT, List.of(new PushItem(queue, "p", null, null, text, null, delaySeconds, null)));
    }
    cell.neighbour.push(queue, "p");
    configure("{\"ttl\":3600}");
    restartWithMessagesADayOlder();
    cell.seek("g", queue, null, java.time.Instant.EPOCH);
    assertEquals(List.of(), pop(0));
    var place =
        cell.groups()
            .list(TENANT, "g")
            .filter(view -> view.queue.equals(queue))
            .findFirst()
            .orElseThrow();
    assertEquals(10, place.lag());
    assertEquals(0, place.lagSeconds());
  }

  @Test
  void aDelayedMessageKeepsItsDelayOverARestart() throws Exception {
    var items = new ArrayList<PushItem>();
    for (int i = 0; i < 3; i++) {
      items.add(
          new PushItem(
              queue, "p", null, null, Slice.utf8("\"m" + i + '"'), null, i == 1 ? 3_600 : 0, null));
    }
    cell.engine.push(TENANT, items);
    cell.neighbour.push(queue, "p");
    cell.restart();
    var got = pop(0);
    assertEquals(List.of("m0"), texts(got));
    ack(got, AckStatus.COMPLETED);
    assertEquals(List.of(), pop(0));
    cell.restart();
    assertEquals(List.of(), pop(0));
  }

  @Test
  void aRelaxedLeaseIsWrittenOnlyWhenItIsNoLongerYoung() throws Exception {
    configure("{\"leaseDurability\":\"relaxed\"}");
    // A lease grows old in a round that stalls, and the first round registers the group.
    long fewest = Long.MAX_VALUE;
    for (int round = 0; round < 10 && fewest > 1; round++) {
      fewest = commitsOfAPopAndItsAck("m" + round);
    }
    assertEquals(1, fewest, "the acknowledgement alone");
    cell.push(queue, "p", "kept");
    assertEquals(List.of("kept"), texts(cell.pop(queue, 1)));
    cell.pass(500);
    Await.until("the lease has been written", () -> leases() == 1);
    cell.restart();
    assertEquals(List.of(), cell.pop(queue, 1));
  }

  private long commitsOfAPopAndItsAck(String text) throws Exception {
    cell.push(queue, "p", text);
    cell.neighbour.pop(queue, PopRequest.QUEUE_MODE);
    long before = cell.engine.stats().commits();
    var got = cell.pop(queue, 1);
    assertTrue(cell.ack(got.getFirst(), AckStatus.COMPLETED).leaseReleased());
    return cell.engine.stats().commits() - before;
  }

  @Test
  void aStopInOrderWritesYoungLeases() throws Exception {
    configure("{\"leaseDurability\":\"relaxed\"}");
    cell.push(queue, "p", "1");
    var got = cell.pop(queue, 1);
    cell.restart();
    assertEquals(List.of(), cell.pop(queue, 1));
    assertTrue(cell.ack(got.getFirst(), AckStatus.COMPLETED).leaseReleased());
  }

  @Test
  void aFailedPartitionRestsWhileOthersAreServed() throws Exception {
    configure("{\"retryDelay\":3600000}");
    cell.push(queue, "p", "1");
    var got = pop(0);
    ack(got, AckStatus.FAILED);
    cell.push(queue, "q", "2");
    assertEquals(List.of("2"), texts(pop(0)));
    // A seek, like a change of options, ends the rest.
    cell.seek("g", queue, "p", java.time.Instant.EPOCH);
    assertEquals(List.of("1"), texts(pop(0)));
  }

  @Test
  void whatRestedOrWasReadForADeletedGroupBringsNothingBack() throws Exception {
    configure("{\"retryDelay\":200}");
    cell.push(queue, "p", "1");
    cell.push(queue, "q", "2");
    ack(pop(0), AckStatus.FAILED);
    ack(pop(0), AckStatus.FAILED);
    cell.groupCalls().delete(TENANT, "g", queue, false);
    long takeovers = cell.engine.stats().takeovers();
    var all = new ArrayList<Got>();
    all.addAll(pop(20_000));
    all.addAll(pop(all.size() == 2 ? 0 : 20_000));
    assertEquals(List.of("1", "2"), texts(all).stream().sorted().toList());
    ack(all, AckStatus.RETRY);
    // Behind the ends of the first rests: each is delivered once, by the cursors of now.
    all.clear();
    all.addAll(pop(20_000));
    all.addAll(pop(all.size() == 2 ? 0 : 20_000));
    assertEquals(List.of("1", "2"), texts(all).stream().sorted().toList());
    assertTrue(ack(all, AckStatus.COMPLETED).stream().allMatch(AckOutcome::success));
    assertEquals(List.of(), pop(0));
    assertEquals(takeovers, cell.engine.stats().takeovers());
  }

  @Test
  void aDeadLetteredPoisonDoesNotHaveItsPartitionRest() throws Exception {
    configure("{\"retryDelay\":3600000,\"retryLimit\":0}");
    cell.push(queue, "p", "poison", "next");
    var got = pop(0);
    assertTrue(ack(List.of(got.getFirst()), AckStatus.FAILED).getFirst().deadLettered());
    assertEquals(List.of("next"), texts(pop(0)));
  }

  @Test
  void optionsThatWereAskedForAreRememberedAsSuch() {
    cell.neighbour.push(queue, "p");
    configure("{\"ttl\":3600,\"retryDelay\":5}");
    configure("{\"retryDelay\":null}");
    cell.restart();
    var options = cell.engine.queue(TENANT, queue, null).orElseThrow().options();
    assertEquals(3600, options.ttl());
    assertNull(options.ownRetryDelay());
    assertEquals(2_000, options.retryDelayMs(2));
    cell.engine.configure(TENANT, queue, "", "", Json.object(), true);
    assertEquals(0, cell.engine.queue(TENANT, queue, null).orElseThrow().options().ttl());
  }
}
