package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.TestDatabase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that changes to consumer groups, such as seeks and deletions, survive a broker restart. */
@Timeout(120)
class EngineGroupsIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static EngineFixture cell;
  private String queue;

  @BeforeAll
  static void open() {
    // So small that older data is read back from PostgreSQL.
    cell = new EngineFixture(DATABASE, 100);
  }

  @BeforeEach
  void name(org.junit.jupiter.api.TestInfo test) {
    queue = test.getTestMethod().orElseThrow().getName();
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  private PopRequest request(boolean fromNew, Instant from) {
    return PopRequests.plain(
        TENANT, queue, null, null, null, queue, 100, 0, false, 0, 0, fromNew, from);
  }

  /** Pops until nothing comes: partitions that have to be read come one by one. */
  private List<Got> pop(PopRequest request) throws Exception {
    var all = new ArrayList<Got>();
    for (var got = cell.pop(request); !got.isEmpty(); got = cell.pop(request)) {
      all.addAll(got);
    }
    return all;
  }

  private List<Got> pop() throws Exception {
    return pop(request(false, null));
  }

  private void complete(List<Got> got) {
    for (var message : got) {
      var item = EngineFixture.item(message, AckStatus.COMPLETED, message.leaseId());
      EngineResults.await(cell.engine.startAck(TENANT, Grants.ALL, queue, List.of(item)));
    }
  }

  @Test
  void aSeekSurvivesARestart() throws Exception {
    cell.push(queue, "p", "1");
    cell.push(queue, "p", "2");
    complete(pop());
    assertEquals(1, cell.seek(queue, queue, null, Instant.EPOCH));
    cell.restart();
    assertEquals(List.of("1", "2"), texts(pop()));
    cell.seek(queue, queue, null, null);
    cell.restart();
    assertEquals(List.of(), pop());
  }

  @Test
  void aDeletedGroupStaysDeletedAndAKeptSubscriptionStays() throws Exception {
    cell.push(queue, "p", "old");
    assertEquals(List.of(), cell.pop(request(true, null)));
    cell.push(queue, "p", "new");
    cell.push(queue, "q", "other");
    complete(pop());
    assertEquals(2, cell.groupCalls().delete(TENANT, queue, queue, false));
    cell.restart();
    cell.push(queue, "r", "later");
    assertEquals(List.of("later", "new", "other"), texts(pop()).stream().sorted().toList());
    cell.groupCalls().delete(TENANT, queue, null, true);
    cell.restart();
    assertEquals(List.of(), cell.groups().list(TENANT, queue).toList());
    assertEquals(List.of(), cell.pop(request(true, null)));
  }

  @Test
  void aNewGroupFindsItsPlaceOnMorePartitionsThanOneCommitTakes() throws Exception {
    var items = new ArrayList<PushItem>();
    for (int i = 0; i < 2_500; i++) {
      items.add(new PushItem(queue, "p" + i, null, null, Slice.utf8("\"old\"")));
    }
    cell.engine.push(TENANT, items);
    assertEquals(List.of(), cell.pop(request(true, null)));
    cell.restart();
    cell.push(queue, "p7", "new");
    assertEquals(List.of("new"), texts(pop(request(true, null))));
    assertEquals(2_500, cell.seek(queue, queue, null, null));
  }

  private boolean isThere() {
    return cell.engine.queue(TENANT, queue, null).isPresent()
        || cell.engine.queues(TENANT).stream().anyMatch(view -> view.name().equals(queue));
  }

  @Test
  void aPopMakesNoQueueAndItsGroupMissesNothingOfOneThatComesLater() throws Exception {
    assertEquals(List.of(), pop(request(true, null)));
    assertFalse(isThere());
    cell.restart();
    assertFalse(isThere());
    cell.push(queue, "p", "1");
    assertEquals(List.of("1"), texts(pop(request(true, null))));
    cell.restart();
    assertEquals(60, cell.engine.queue(TENANT, queue, null).orElseThrow().options().leaseTime());
  }

  @Test
  void aForgottenConsumerBringsNoDeletedQueueBack() throws Exception {
    var options = Json.object().put("retryLimit", 9);
    cell.engine.configure(TENANT, queue, "n", "t", options, false);
    cell.push(queue, "p", "1");
    cell.engine.deleteQueue(TENANT, queue);
    assertEquals(List.of(), pop());
    assertFalse(isThere());
    assertEquals(
        300,
        cell.engine.configure(TENANT, queue, null, null, options, false).options().leaseTime());
    assertEquals(9, cell.engine.queue(TENANT, queue, null).orElseThrow().options().retryLimit());
  }

  private PopRequest popFrom(int number) {
    return PopRequests.plain(
        TENANT, queue + number, null, null, null, queue, 1, 0, false, 0, 0, true, null);
  }

  @Test
  void ofManyQueuesThatAreOnlyPoppedFromTheOldestAreForgotten() throws Exception {
    cell.push(queue, "p", "1");
    var burst = cell.engine.burst();
    var pops = new ArrayList<PopTicket>();
    for (int number = 0; number < Limits.AWAITED_QUEUES_MAX; number++) {
      pops.add(cell.engine.pop(popFrom(number)));
    }
    burst.run();
    for (var pop : pops) {
      pop.result().get();
    }
    cell.engine.pop(popFrom(Limits.AWAITED_QUEUES_MAX)).result().get();
    cell.restart();
    var awaited =
        cell.groups()
            .list(TENANT, null)
            .filter(group -> group.name.equals(queue))
            .map(group -> group.queue)
            .toList();
    assertEquals(Limits.AWAITED_QUEUES_MAX, awaited.size());
    assertFalse(awaited.contains(queue + 0));
    cell.groupCalls().delete(TENANT, queue, null, true);
    assertFalse(cell.groups().list(TENANT, null).anyMatch(group -> group.name.equals(queue)));
  }

  @Test
  void aStartAtAnInstantIsFoundAmongManySegments() throws Exception {
    for (int i = 0; i < 200; i++) {
      cell.push(queue, "p", "m" + i);
    }
    cell.push(queue, "empty-since", "x");
    complete(cell.pop(EngineFixture.request(queue, "p", PopRequest.QUEUE_MODE, 120)));
    Instant middle;
    try (var connection = DATABASE.connect();
        var row =
            connection
                .createStatement()
                .executeQuery(
                    "SELECT s.created_at_micros FROM queen.segments s JOIN queen.partitions p"
                        + " ON p.id = s.partition_id WHERE p.name = 'p' AND s.base_offset = 120")) {
      row.next();
      middle = Instant.EPOCH.plus(row.getLong(1), java.time.temporal.ChronoUnit.MICROS);
    }
    var got = pop(request(false, middle));
    assertEquals(
        120, got.stream().filter(m -> m.text().equals("m120")).findFirst().orElseThrow().offset());
    assertEquals(81, got.size());
    cell.seek(queue, queue, "p", middle);
    cell.restart();
    assertEquals(
        120,
        pop().stream().filter(m -> m.text().startsWith("m")).findFirst().orElseThrow().offset());
    assertEquals(0, cell.seek(queue, queue, "missing", middle));
  }

  @Test
  void aSubscriptionToTheFutureSkipsWhatComesBefore() throws Exception {
    cell.push(queue, "p", "1");
    assertEquals(List.of(), cell.pop(request(true, null)));
    var future = Instant.now().plusSeconds(3600);
    assertEquals(1, cell.groupCalls().resubscribe(TENANT, queue, future));
    cell.restart();
    cell.push(queue, "later", "too early");
    assertEquals(List.of(), pop());
    cell.push(queue, "p", "2");
    assertEquals(List.of("2"), texts(pop()));
  }

  @Test
  void lagIsReadFromTheDatabaseWhereMemoryHasForgotten() throws Exception {
    cell.push(queue, "p", "1");
    cell.push(queue, "q", "2", "3");
    pop();
    cell.restart();
    var view =
        cell.groups()
            .list(TENANT, null)
            .filter(g -> g.queue.equals(queue))
            .findFirst()
            .orElseThrow();
    assertEquals(3, view.lag());
    assertEquals(2, view.lagging().count());
    assertEquals("Dead", view.state());
    var lagging = cell.groups().lagging(TENANT, 0);
    assertEquals(2, lagging.stream().filter(place -> place.group.queue.equals(queue)).count());
    lagging.forEach(place -> assertEquals(true, place.dueAt != null));
  }
}
