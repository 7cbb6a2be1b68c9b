package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a replay visits fully consumed partitions in creation order, whether or not they are
 * paged out of memory.
 */
class ReplayOrderTest extends PagingFixture {
  private static final int SOME_ORDERS = 800;

  /** The time just before each order. */
  private final List<Long> times = new ArrayList<>();

  private void handleOneByOne(String delivery) {
    simulation.skipInvariants();
    queue.configure("'delivery':'%s'".formatted(delivery));
    for (int order = 0; order < SOME_ORDERS; order++) {
      times.add(simulation.engine().calls().term().nowMicros() + 1_000);
      simulation.pass(Duration.ofMillis(5));
      push(order, order + 1);
    }
    drain("billing");
  }

  private void pageOutIf(boolean condition) {
    if (condition) {
      simulation.pass(Duration.ofMinutes(1));
      assertTrue(simulation.pagedOutPartitions() > 200);
    }
  }

  private List<Integer> complete(int batch) {
    var messages = queue.pop(batch);
    queue.ack(messages, AckStatus.COMPLETED);
    return SimulatedQueue.texts(messages).stream().map(Integer::valueOf).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "ordered, seek, never",
    "ordered, seek, before",
    "shared, seek, during",
    "span, seek, before unloading",
    "span, subscription, never",
    "ordered, subscription, before",
    "span, subscription, during",
    "shared, subscription, before unloading"
  })
  void popsGetTheOldestPartitionsAndASeekSkipsAhead(String delivery, String start, String paging) {
    handleOneByOne(delivery);
    pageOutIf(paging.startsWith("before"));
    if (start.equals("seek")) {
      simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    }
    assertEquals(range(0, 5), complete(5));
    pageOutIf(paging.equals("during"));
    if (paging.endsWith("unloading")) {
      simulation.unload(TENANT);
    }
    assertEquals(range(5, 10), complete(5));

    simulation.seek(all(PopRequest.QUEUE_MODE), times.get(20));

    assertEquals(SOME_ORDERS - 20, queue.view().pending());
    for (int first = 20; first < SOME_ORDERS; first += 20) {
      assertEquals(range(first, first + 20), complete(20));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeekSkipsAheadWhileANewPushWaitsItsTurn(boolean pagesOut) {
    handleOneByOne("ordered");
    pageOutIf(pagesOut);
    simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    assertEquals(range(0, 5), complete(5));
    queue.pushTo("new", 0, "-1");
    for (int first = 5; first < 285; first += 20) {
      assertEquals(range(first, first + 20), complete(20));
    }

    simulation.seek(all(PopRequest.QUEUE_MODE), times.get(SOME_ORDERS - 50));

    assertEquals(51, queue.view().pending());
  }

  @Test
  void aPushAndAPopByNameDoNotWaitForTheReplay() {
    handleOneByOne("ordered");
    pageOutIf(true);
    simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    queue.pushTo("order-799", 0, "-1");

    assertEquals(List.of(-1, 0, 799), complete(3).stream().sorted().toList());
    assertEquals(List.of("798"), SimulatedQueue.texts(queue.startOn("order-798", 0).getNow(null)));
  }

  @Test
  void aSlowRefillHoldsNewMessagesForASecondAndNeverPastADeadline() {
    handleOneByOne("ordered");
    pageOutIf(true);
    simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    simulation.holdReads(true);
    List.of("order-800", "order-801").forEach(partition -> queue.pushTo(partition, 0, "-1"));
    var first = queue.start(1, 0, null, SimulatedQueue.ORDINARY);
    var second = queue.start(1, 300, null, SimulatedQueue.ORDINARY);

    simulation.pass(Duration.ofMillis(400));
    assertEquals(1, second.getNow(List.of()).size());
    simulation.pass(Duration.ofMillis(700));
    assertEquals(1, first.getNow(List.of()).size());
  }

  @Test
  void aPopPagesInNoMoreRedeliveriesThanAWindowHolds() {
    simulation.skipInvariants();
    queue.configure("'leaseTime':30");
    handle(0, 2 * ORDERS);
    for (int leased = 0; leased < 2 * ORDERS; leased += BATCH) {
      assertEquals(BATCH, queue.pop(BATCH).size());
    }
    simulation.pass(Duration.ofMinutes(20));
    var counters = simulation.engine().calls().term().counters;
    long before = counters.coldReads.sum();

    assertEquals(1, complete(1).size());
    long reads = counters.coldReads.sum() - before;
    assertTrue(reads <= 6, reads + " reads");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2_000})
  void aPopAtTheLimitOfOpenMessagesPagesInTwoWindowsAtMost(int backlogOfOtherGroup) {
    simulation.skipInvariants();
    queue.configure("'delivery':'shared'");
    handle(0, 2 * ORDERS);
    for (int order = 0; order < backlogOfOtherGroup; order++) {
      queue.pushTo("new-order-" + order, 0, "-1");
      queue.ack(queue.startOn("new-order-" + order, 0).getNow(null), AckStatus.COMPLETED);
    }
    inMemoryMax += backlogOfOtherGroup;
    var limits = MessageLimits.ordinary(1);
    var leased = queue.pop(1, null, limits);

    assertEquals(List.of(), queue.pop(1, null, limits));
    assertTrue(
        inMemory() <= 64 + 2 * 512 + backlogOfOtherGroup, inMemory() + " partitions are in memory");
    queue.ack(leased, AckStatus.COMPLETED);
    assertEquals(range(1, 2 * ORDERS), drainByLongPolls(PopRequest.QUEUE_MODE));
  }

  @Test
  void redeliveriesThatKeepFailingDoNotStopAReplay() {
    simulation.skipInvariants();
    queue.configure("'delivery':'ordered','retryLimit':1000,'retryDelay':0");
    handle(0, 2 * ORDERS);
    queue.ack(queue.pop(500), AckStatus.FAILED);
    var seen = new HashSet<String>();
    for (int pops = 0; pops < 10_000 && seen.size() < 1_800; pops++) {
      var messages = queue.pop(BATCH);
      seen.addAll(SimulatedQueue.texts(messages));
      queue.ack(messages, AckStatus.FAILED);
      simulation.pass(Duration.ofMillis(250));
    }

    assertTrue(seen.size() >= 1_800, seen.size() + " were delivered");
  }

  @Test
  void autopilotSharesTheWholeReplayAmongItsConsumers() {
    simulation.skipInvariants();
    handle(0, ORDERS);
    var request = request("billing", 100, PopRequest.Width.AUTOPILOT, false, 5_000, false);
    simulation.seek(all("billing"), 0);
    simulation.hold();
    var polls = Stream.generate(() -> simulation.engine().pop(request).result()).limit(10).toList();
    simulation.release();

    assertEquals(
        Collections.nCopies(10, 100),
        polls.stream().map(poll -> SimulatedQueue.messages(poll.getNow(null)).size()).toList());
  }

  @Test
  void aPollAtTheLimitOfOpenMessagesDoesNotPageItsBacklogInAndOut() {
    simulation.skipInvariants();
    var engine = simulation.engine();
    engine.configure(
        TENANT, "orders", "shop", null, Json.object().put("delivery", "shared"), false);
    handle(0, ORDERS);
    var request =
        PopRequests.withOpenMax(
            PopRequests.plain(
                TENANT, null, null, "shop", null, "audit", 1, 1, false, 5_000, 0, false, null),
            1);
    assertTrue(engine.pop(request).result().isDone());
    simulation.holdReads(true);
    var poll = engine.pop(request).result();
    var counters = engine.calls().term().counters;
    long before = counters.coldReads.sum();
    for (int step = 0; step < 40; step++) {
      simulation.hold();
      simulation.runReads();
      simulation.release();
      simulation.pass(Duration.ofMillis(100));
    }

    assertFalse(poll.isDone());
    long reads = counters.coldReads.sum() - before;
    assertTrue(reads <= 2 * ORDERS / 256, reads + " reads");
  }
}
