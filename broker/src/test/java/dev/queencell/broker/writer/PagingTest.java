package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that fully consumed partitions are paged out of memory, and that no queue-wide operation
 * loads them all again.
 */
class PagingTest extends PagingFixture {
  @Test
  void finishedPartitionsAreNotLoadedAndStillKnowTheirDuplicates() {
    var first = push(-1, 0).getFirst();
    drain("billing");
    handle(0, ORDERS);
    long bytes = queue.view().retainedBytes();
    simulation.kill();

    assertEquals(ORDERS + 1, queue.view().partitionCount());
    assertEquals(ORDERS + 1, queue.view().retained());
    assertEquals(bytes, queue.view().retainedBytes());
    assertEquals(64, inMemory());
    var again = push(-1, 0).getFirst();
    assertEquals(PushOutcome.Status.DUPLICATE, again.status());
    assertEquals(first.messageId(), again.messageId());
    queue.pushTo("order-7", 0, "-7");
    assertEquals(List.of(-7), drain("billing"));
  }

  @Test
  void aPagedOutBacklogKeepsItsPriorityInADiscoveryPop() {
    var engine = simulation.engine();
    engine.configure(TENANT, "orders", "shop", null, Json.object().put("priority", 1), false);
    handle(0, ORDERS);
    new SimulatedQueue(simulation, TENANT, "shop.mails").push("mail");
    simulation.seek(all("billing"), 0);

    var request =
        PopRequests.plain(
            TENANT, null, null, "shop", null, "billing", BATCH, BATCH, true, 0, 0, false, null);
    var texts =
        Stream.generate(() -> SimulatedQueue.messages(engine.pop(request).result().getNow(null)))
            .takeWhile(some -> !some.isEmpty())
            .flatMap(some -> SimulatedQueue.texts(some).stream())
            .toList();
    assertEquals(ORDERS, texts.indexOf("mail"));
  }

  @Test
  void aDiscoveryPollSearchesPastPagesWithoutABacklog() {
    simulation.restartPagingOutAtOnce(true);
    var engine = simulation.engine();
    engine.configure(TENANT, "orders", "shop", null, Json.object(), false);
    push(0, 10);
    drain("billing");
    simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    for (int order = 1; order < 9; order++) {
      queue.ack(queue.startOn("order-" + order, 0).getNow(null), AckStatus.COMPLETED);
    }
    assertEquals(1, queue.startOn("order-0", 0).getNow(null).size());
    simulation.pass(Duration.ofSeconds(1));

    var request =
        PopRequests.plain(
            TENANT,
            null,
            null,
            "shop",
            null,
            PopRequest.QUEUE_MODE,
            1,
            1,
            true,
            5_000,
            0,
            false,
            null);
    assertEquals(
        List.of("9"),
        SimulatedQueue.texts(SimulatedQueue.messages(engine.pop(request).result().resultNow())));
  }

  /** Returns discovery long polls that wait for a page of "orders", while a mail is ready. */
  private List<CompletableFuture<PopResult>> pollsThatWaitForAPage(int polls) {
    simulation.restartPagingOutAtOnce(true);
    var engine = simulation.engine();
    engine.configure(TENANT, "orders", "shop", null, Json.object().put("priority", 1), false);
    push(0, 2);
    drain("billing");
    var request =
        PopRequests.plain(
            TENANT, null, null, "shop", null, "billing", 2, 2, true, 5_000, 0, false, null);
    simulation.pass(Duration.ofMinutes(1));
    simulation.seek(all("billing"), 0);
    new SimulatedQueue(simulation, TENANT, "shop.mails").push("mail");
    simulation.holdReads(true);
    var waiting = Stream.generate(() -> engine.pop(request).result()).limit(polls).toList();
    assertTrue(waiting.stream().noneMatch(CompletableFuture::isDone));
    return waiting;
  }

  @Test
  void discoveryPollsGoOnToOtherQueuesOnceThePageIsTaken() {
    var polls = pollsThatWaitForAPage(2);
    simulation.holdReads(false);

    assertTrue(polls.stream().allMatch(CompletableFuture::isDone));
  }

  @Test
  void aDiscoveryPollGoesOnWhenTheQueueOfItsPageIsDeleted() {
    var poll = pollsThatWaitForAPage(1).getFirst();
    simulation.pass(Duration.ofSeconds(1));
    simulation.engine().deleteQueue(TENANT, "orders");
    simulation.holdReads(false);

    assertTrue(poll.isDone());
  }

  @Test
  void aPollWhosePageOutlastsItsTimeoutTakesWhatIsReady() {
    var poll = pollsThatWaitForAPage(1).getFirst();
    simulation.pass(Duration.ofSeconds(6));
    simulation.holdReads(false);

    assertEquals(List.of("mail"), SimulatedQueue.texts(SimulatedQueue.messages(poll.getNow(null))));
  }

  @Test
  void aPagedOutPartitionKeepsItsLastErrorUntilASeek() {
    simulation.restartPagingOutAtOnce(true);
    // The oldest partition of a backlog stays in memory, so "p" needs an older one.
    for (var partition : List.of("older", "p")) {
      queue.pushTo(partition, 0, partition);
      queue.ack(queue.pop(1), AckStatus.COMPLETED);
    }
    var waiting = queue.startOn("p", 10_000);
    simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    var message = waiting.getNow(null).getFirst();
    var failure =
        new AckItem(
            message.frame().transactionId(),
            message.handle().partitionId().toString(),
            AckStatus.FAILED,
            message.handle().leaseId().toString(),
            "declined",
            false,
            -1,
            -1,
            null);
    queue.ack(failure);
    assertNotNull(pagedOutFailure());

    simulation.seek(all(PopRequest.QUEUE_MODE), 0);
    assertNull(pagedOutFailure());
  }

  private Object pagedOutFailure() {
    simulation.pass(Duration.ofMinutes(1));
    assertEquals(1, inMemory());
    var pages =
        new GroupCalls(simulation.engine().calls())
            .pages(TENANT, PopRequest.QUEUE_MODE, "orders", PartitionFilter.ALL);
    return pages
        .flatMap(List::stream)
        .flatMap(page -> page.cursors().stream())
        .filter(cursor -> cursor.partition().equals("p"))
        .findFirst()
        .orElseThrow()
        .delivery()
        .failure();
  }

  @Test
  void aReplayGoesInPagesBesideAGroupThatNeverReadsAndThroughACrash() {
    handle(0, ORDERS);
    assertEquals(ORDERS, simulation.seek(all("abandoned"), 0));
    var seen = new ArrayList<>(pop("audit", false).stream().map(Integer::valueOf).toList());
    assertEquals(ORDERS - seen.size(), lag("audit"));
    simulation.kill();
    seen.addAll(drain("audit"));

    assertEquals(range(0, ORDERS), seen.stream().sorted().toList());
    assertEquals(
        List.of(0L, 0L, (long) ORDERS), List.of(lag("audit"), lag("billing"), lag("abandoned")));
  }

  @Test
  void aSeekToATimeRepeatsExactlyTheLaterMessagesAndANewGroupSkipsAll() {
    handle(0, 2 * BATCH);
    long since = simulation.engine().calls().term().nowMicros();
    queue.pushTo("order-3", 0, "-3");
    drain("billing");
    handle(2 * BATCH, 3 * BATCH);
    simulation.pass(Duration.ofMinutes(3));
    handle(3 * BATCH, 4 * BATCH);
    assertEquals(List.of(), pop("fresh", true));
    simulation.seek(all("billing"), since);

    assertEquals(List.of(2L * BATCH + 1, 0L), List.of(lag("billing"), lag("fresh")));
    assertEquals(
        Stream.concat(Stream.of(-3), range(2 * BATCH, 4 * BATCH).stream()).toList(),
        drain("billing"));
    assertEquals(0, queue.view().pending());
  }

  @Test
  void aPartitionIdUnderAnotherTenantsQueueFindsNothing() {
    handle(0, BATCH);
    var stranger = new SimulatedQueue(simulation, new UUID(2, 2), "own");
    simulation.restartPagingOutAtOnce(true);
    stranger.push("m");
    stranger.ack(stranger.pop(1), AckStatus.COMPLETED);
    var logs = new LogCalls(simulation.engine().calls());

    assertFalse(logs.exists(stranger.tenant(), new PartitionId(2, 1)));
    assertFalse(logs.exists(stranger.tenant(), new PartitionId(1, 1)));
    assertTrue(logs.exists(TENANT, new PartitionId(1, 1)));
  }

  @Test
  void lookupsPageInNoFasterThanPartitionsLeave() {
    int orders = 3_000;
    simulation.skipInvariants();
    handle(0, orders);
    IntStream.range(0, 7).forEach(n -> pop("group-" + n, true));
    simulation.hold();
    var calls = simulation.engine().calls();
    var found = new ArrayList<CompletableFuture<Long>>();
    for (int first = 1; first <= orders; first += BATCH) {
      var ids =
          LongStream.range(first, first + BATCH).mapToObj(n -> new PartitionId(1, n)).toList();
      var task = WriterTask.of(TENANT, writer -> writer.directory.partitionCount());
      found.add(calls.term().start(task.using(names -> ids.forEach(names::add))));
    }
    simulation.release();

    long most = found.stream().mapToLong(EngineResults::await).max().orElseThrow();
    assertTrue(most <= 2_000 + 256, most + " partitions were in memory");
  }

  @Test
  void batchesAcknowledgedByTheirLastMessageDoNotKeepTheirPartitionsInMemory() {
    simulation.skipInvariants();
    simulation.restartWithLedger(1L << 30);
    for (int first = 0; first < 2_400; first += BATCH) {
      var items =
          IntStream.range(2 * first, 2 * (first + BATCH))
              .mapToObj(n -> new PushItem("orders", "order-" + n / 2, null, null, Slice.utf8("m")));
      simulation.engine().push(TENANT, items.toList());
      var last = queue.pop(2 * BATCH).stream().filter(one -> one.handle().offset() == 1).toList();
      assertEquals(BATCH, last.size());
      queue.ack(last, AckStatus.COMPLETED);
    }
    simulation.pass(Duration.ofSeconds(1));

    assertEquals(0, queue.view().pending());
    assertTrue(inMemory() <= 2_001, inMemory() + " partitions are in memory");
  }

  @Test
  void aNativeConsumersFailuresAreRedrivenToPagedOutAndNewMessageGroups() {
    simulation.restartPagingOutAtOnce(true);
    var target = fifo("dead.fifo", null);
    var source = fifo("jobs.fifo", new SqsOptions.Redrive(target.name(), 5));
    target.pushTo("z", 0, "earlier");
    target.ack(target.pop(1), AckStatus.COMPLETED);

    source.pushTo("a", 0, "failed");
    source.ack(source.pop(1), AckStatus.DLQ);
    source.pushTo("b", 0, "expired");
    source.pop(1);
    simulation.pass(Duration.ofMinutes(10));
    source.pushTo("z", 0, "skipped");
    new GroupCalls(simulation.engine().calls())
        .deadLetter(new CursorKey(TENANT, PopRequest.QUEUE_MODE, source.name(), "z"), 0, "stuck");

    assertEquals(0, source.view().deadLetters());
    assertEquals(3, target.view().pending());
  }

  @ParameterizedTest
  @ValueSource(strings = {"subscription", "seek", "deletion"})
  void aCrashCountsNoReplayedPartitionAgainstTheCap(String cause) {
    handle(0, 3 * BATCH);
    queue.pushTo("order-1", 0, "-1");
    switch (cause) {
      case "subscription" -> queue.pop(1);
      case "seek" -> simulation.seek(all("billing"), 0);
      default ->
          new GroupCalls(simulation.engine().calls()).delete(TENANT, "billing", "orders", true);
    }
    queue.pushTo("order-599", 0, "-599");

    simulation.kill();

    assertEquals(
        2,
        simulation
            .engine()
            .calls()
            .onQueue(TENANT, "orders", found -> found.activity.withWork())
            .orElseThrow());
  }

  @Test
  void leasesStallAReplayOnlyOnceTheyTakeTheTenantsShareOfMemory() {
    int orders = 9_000;
    simulation.skipInvariants();
    simulation.restartWithLedger(32L << 20);
    queue.configure("'leaseTime':3600,'dedupWindowSeconds':0");
    handle(0, orders);

    admitOnFree();
    int leased = leaseAll();
    assertTrue(leased >= 8_000 && leased < orders, leased + " partitions are leased");

    simulation.restartWithLedger(256L << 20);
    assertEquals(orders, leased + leaseAll());
  }

  private int leaseAll() {
    return IntStream.generate(() -> queue.pop(BATCH).size()).takeWhile(size -> size > 0).sum();
  }

  @Test
  void aLimitedListIsFullHoweverManyGroupsShortenItsReads() {
    simulation.skipInvariants();
    handle(0, 3 * BATCH);
    IntStream.range(0, 30).forEach(n -> pop("group-" + n, true));
    queue.pushTo("order-7", 0, "-7");

    var listed =
        new QueueCalls(simulation.engine().calls())
            .partitions(TENANT, "orders", null, new PartitionFilter(null, 250))
            .map(one -> Integer.valueOf(one.name().substring("order-".length())))
            .toList();

    assertEquals(
        List.of(250, 250, 7), List.of(listed.size(), Set.copyOf(listed).size(), listed.getFirst()));
    assertEquals(
        range(2 * BATCH, 3 * BATCH), listed.subList(1, 1 + BATCH).stream().sorted().toList());
  }
}
