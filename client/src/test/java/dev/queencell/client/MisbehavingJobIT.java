package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests jobs that hang, fail or kill their worker, against the real broker. Each test has its own
 * tenant.
 */
@Timeout(180)
class MisbehavingJobIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final PopRequest POP = PopRequest.fromQueue("q").partitions(9).waitUpTo(20_000);
  private static final QueueOptions SHARED = QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED);
  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofHours(1);

  private final QueenTransport transport = new QueenTransport(BROKER.get().awaitReady());
  private final Caller tenant = Caller.withTenant(UUID.randomUUID().toString());
  private final QueenClient queen = transport.client(tenant);
  private final Consumption.Settings settings =
      Consumption.Settings.of(POP, 600).withOnFailure(_ -> {});
  private final Semaphore never = new Semaphore(0);

  @AfterEach
  void disconnect() {
    never.release(9);
    transport.close();
  }

  private void queue(QueueOptions options, String... jobs) {
    queen.configure("q", options);
    for (var job : jobs) {
      queen.send(NewMessage.of("q", job).partition(job), LONG);
    }
  }

  /** Lets the lease of each partition's one job expire twice. */
  private void crashTwiceWith(String... partitions) {
    crashTwiceIn("q", partitions);
  }

  private void crashTwiceIn(String queue, String... partitions) {
    for (int crashes = 0; crashes < 2; crashes++) {
      for (var partition : partitions) {
        var pop = PopRequest.fromPartition(queue, partition).leaseSeconds(1).waitUpTo(20_000);
        assertEquals(1, queen.pop(pop).size());
      }
      Await.until("the leases have expired", () -> queen.depth(queue, "").processing() == 0);
    }
  }

  private List<String> errorsAtTheEnd() {
    Await.until("the queue is worked off", () -> queen.depth("q", "").pending() == 0);
    return Json.tree(queen.get("/api/v1/dlq?queue=q")).findValuesAsString("errorMessage");
  }

  @Test
  void aHandlerThatIgnoresItsInterruptFailsAtItsTimeLimitAndFreesItsThread() {
    queue(SHARED.retryLimit(0), "a", "b");
    try (var _ =
        queen.consume(
            settings.withTimeLimit(Duration.ofMillis(100)),
            Codec.TEXT,
            _ -> never.acquireUninterruptibly())) {
      assertEquals(
          2, errorsAtTheEnd().stream().filter(text -> text.contains("time limit")).count());
    }
  }

  @ParameterizedTest
  @EnumSource
  void oneCallThatNeverEndsDoesNotStopItsPartition(DeliveryMode mode) {
    queue(QueueOptions.UNCHANGED.delivery(mode));
    List.of("a", "b", "c").forEach(job -> queen.send(NewMessage.of("q", job)));
    var calls = new AtomicInteger();
    var done = ConcurrentHashMap.<String>newKeySet();
    Message.Handler<String> handler =
        job -> {
          never.acquireUninterruptibly(calls.incrementAndGet() == 1 ? 1 : 0);
          done.add(job.payload());
        };
    try (var loop = queen.consume(settings.withTimeLimit(SHORT), Codec.TEXT, handler)) {
      Await.until("all are done", () -> done.size() == 3);
      assertTrue(never.hasQueuedThreads() && loop.pollFailure().isEmpty());
    }
  }

  @Test
  void overdueHandlersBeyondTheirBoundTakeTheThreadsPlacesUntilAnyOfThemEnds() {
    queue(SHARED.retryLimit(0), "a", "b", "c");
    var begun = new AtomicInteger();
    Message.Handler<String> handler =
        _ -> {
          begun.incrementAndGet();
          never.acquireUninterruptibly();
        };
    try (var loop = queen.consume(settings.withTimeLimit(SHORT), Codec.TEXT, handler)) {
      Await.until("the loop stands still", () -> loop.pollFailure().isPresent());
      Await.until("two jobs have failed", () -> queen.depth("q", "").pending() == 1);
      assertEquals(2, begun.get());
      never.release();
      Await.until("the third job begins", () -> begun.get() == 3);
      never.release(2);
    }
  }

  @Test
  void withoutAnAllowanceAnOverdueHandlerKeepsItsThread() {
    queue(SHARED.retryLimit(0), "a", "b");
    try (var log = new LibraryLog();
        var loop =
            queen.consume(
                settings.withTimeLimit(SHORT).withMaxOverdue(0),
                Codec.TEXT,
                _ -> never.acquireUninterruptibly())) {
      Await.until("the first job has failed", () -> queen.depth("q", "").pending() == 1);
      assertTrue(loop.pollFailure().orElseThrow().getMessage().contains("hang"));
      Await.until("it is logged", () -> log.count("all 1 handlers of queue q hang") == 1);
      assertEquals(0, queen.depth("q", "").processing());
      never.release(2);
      assertTrue(errorsAtTheEnd().getLast().contains("time limit"));
      assertTrue(loop.pollFailure().isEmpty());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SPAN", "ORDERED"})
  void withoutAnAllowanceNoJobOvertakesTheOverdueHandlerOfItsPartition(DeliveryMode mode) {
    queue(QueueOptions.UNCHANGED.delivery(mode).retryLimit(0));
    List.of("a", "b").forEach(job -> queen.send(NewMessage.of("q", job).partition("p")));
    var ended = new CopyOnWriteArrayList<String>();
    Message.Handler<String> handler =
        job -> {
          if (job.payload().equals("a")) {
            never.acquireUninterruptibly();
          }
          ended.add(job.payload());
        };
    try (var loop =
        queen.consume(
            settings.withThreads(2).withTimeLimit(SHORT).withMaxOverdue(0), Codec.TEXT, handler)) {
      Await.until(
          "the next job is leased",
          () -> queen.depth("q", "").equals(new QueueDepth(1, 1, Map.of("p", 1L))));
      queen.send(NewMessage.of("q", "other").partition("other"));
      Await.until("another partition goes on", () -> ended.contains("other"));
      assertTrue(loop.pollFailure().isEmpty());
      never.release();
      Await.until("the partition goes on", () -> ended.contains("b"));
    }
    assertEquals(List.of("other", "a", "b"), ended);
  }

  @ParameterizedTest
  @EnumSource
  void aBatchWhoseHandlerHangsComesAgainOneByOne(DeliveryMode mode) {
    queue(QueueOptions.UNCHANGED.delivery(mode).retryLimit(0), "a", "b");
    var handled = ConcurrentHashMap.<String>newKeySet();
    Consumption.Handler handler =
        batch -> {
          if (batch.size() > 1) {
            never.acquireUninterruptibly();
          } else {
            handled.add(batch.getFirst().partition());
          }
        };
    try (var loop = queen.consume(settings.withTimeLimit(SHORT).withMaxOverdue(0), handler)) {
      Await.until("the batch is overdue", () -> loop.pollFailure().isPresent());
      never.release();
      Await.until("both are handled", () -> handled.size() == 2);
    }
  }

  @Test
  void anOverdueBatchHoldsItsPartitionsSoThatTheyAreDeliveredAgain() {
    queue(QueueOptions.UNCHANGED, "a", "b");
    var attempts = new CopyOnWriteArrayList<Integer>();
    Consumption.Handler handler =
        batch -> {
          never.acquireUninterruptibly(batch.size() - 1);
          attempts.add(batch.getFirst().deliveryAttempt());
        };
    try (var _ = queen.consume(settings.withTimeLimit(SHORT), handler)) {
      Await.until("both are handled", () -> attempts.size() == 2);
      assertTrue(attempts.stream().allMatch(attempt -> attempt > 1), attempts::toString);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aStopAcksTheFinishedJobsWhileAnotherHangs(DeliveryMode mode) {
    queue(QueueOptions.UNCHANGED.delivery(mode));
    List.of("a", "b", "c", "hang", "d").forEach(job -> queen.send(NewMessage.of("q", job)));
    Message.Handler<String> handler = job -> never.acquire(job.payload().equals("hang") ? 1 : 0);
    try (var loop = queen.consume(settings, Codec.TEXT, handler)) {
      Await.until("the handler hangs", never::hasQueuedThreads);
      loop.stop();
      Await.until("three are acked", () -> queen.depth("q", "").pending() == 2);
      never.release();
    }
    var rest = queen.pop(POP.batch(200));
    assertEquals(List.of(1, 1), List.of(rest.size(), rest.message(0).deliveryAttempt()));
  }

  @ParameterizedTest
  @EnumSource
  void aPermanentFailureGetsNoRetry(DeliveryMode mode) {
    queue(QueueOptions.UNCHANGED.delivery(mode).retryDelayMs(3_600_000));
    for (var json : List.of("1", "2", "3")) {
      queen.send(NewMessage.of("q", Codec.JSON_TEXT, json));
    }
    var handled = new CopyOnWriteArrayList<Integer>();
    Message.Handler<Integer> handler =
        job -> {
          handled.add(job.payload());
          if (job.payload() == 2) {
            var cause = new IllegalStateException("wrapped", new IOException("disk full"));
            throw new PermanentFailureException("no such customer", cause);
          }
        };
    try (var _ = queen.consume(settings, Codec.json(Integer.class), handler)) {
      var errors = errorsAtTheEnd();
      assertEquals(1, errors.size());
      assertTrue(
          errors.getLast().matches("(?s).*no such customer\n  at .*\nCaused by: .*disk full\n.*"),
          errors.getLast());
    }
    assertEquals(List.of(1, 2, 3), handled);
  }

  @Test
  void aPayloadThatAnOldInstanceCannotReadWaitsForANewOneAndKeepsItsPlace() {
    queue(
        QueueOptions.UNCHANGED.delivery(DeliveryMode.ORDERED).retryLimit(1_000).retryDelayMs(100));
    List.of("1", "\"new\"", "3")
        .forEach(json -> queen.send(NewMessage.of("q", Codec.JSON_TEXT, json)));
    var handled = new CopyOnWriteArrayList<Object>();
    var failures = new AtomicInteger();
    var old = settings.withOnFailure(_ -> failures.incrementAndGet());
    try (var _ = queen.consume(old, Codec.json(Integer.class), job -> handled.add(job.payload()))) {
      Await.until("it is retried", () -> failures.get() >= 2);
    }
    try (var _ =
        queen.consume(settings, Codec.json(Object.class), job -> handled.add(job.payload()))) {
      assertEquals(List.of(), errorsAtTheEnd());
    }
    assertEquals(List.of(1, "new", 3), handled);
  }

  @Test
  void aPayloadBeyondTheLimitsOfTheParserFailsAlone() {
    queue(SHARED.retryLimit(0));
    for (var json : List.of("[".repeat(2_000) + "]".repeat(2_000), "9".repeat(5_000), "1")) {
      queen.send(NewMessage.of("q", Codec.JSON_TEXT, json));
    }
    var handled = new CopyOnWriteArrayList<Object>();
    try (var _ =
        queen.consume(settings, Codec.json(Object.class), job -> handled.add(job.payload()))) {
      Await.until("the queue is worked off", () -> queen.depth("q", "").pending() == 0);
    }
    assertEquals(List.of(1), handled);
  }

  @Test
  void aJobSeesThatItsLoopStops() {
    queue(SHARED, "a");
    var seen = new CopyOnWriteArrayList<Boolean>();
    Message.Handler<String> handler =
        job -> {
          seen.add(job.stopping());
          Await.until("the loop stops", job::stopping);
        };
    try (var _ = queen.consume(settings, Codec.TEXT, handler)) {
      Await.until("the job runs", () -> !seen.isEmpty());
    }
    assertEquals(List.of(false), seen);
    assertEquals(0, queen.depth("q", "").pending());
  }

  @ParameterizedTest
  @EnumSource(names = {"SPAN", "ORDERED"})
  void aStopWithALimitGivesBackTheJobsOfAHandlerThatIgnoresItsInterrupt(DeliveryMode mode)
      throws InterruptedException {
    queue(QueueOptions.UNCHANGED.delivery(mode).retryLimit(0));
    List.of("a", "b", "hang", "c", "d").forEach(job -> queen.send(NewMessage.of("q", job)));
    Message.Handler<String> handler =
        job -> never.acquireUninterruptibly(job.payload().equals("hang") ? 1 : 0);
    var loop = queen.consume(settings, Codec.TEXT, handler);
    Await.until("the handler hangs", never::hasQueuedThreads);
    assertFalse(loop.close(Duration.ZERO));
    var rest = queen.pop(POP.batch(200)).messages();
    assertEquals(List.of(2L, 3L, 4L), rest.stream().map(PoppedMessage::offset).toList());
    assertEquals(1, rest.getFirst().deliveryAttempt());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStopWithALimitGivesTheRunningJobBack(boolean hasTimeLimit) throws InterruptedException {
    queue(SHARED.retryLimit(0), "a");
    try (var loop =
        queen.consume(
            settings.withTimeLimit(hasTimeLimit ? LONG : null), Codec.TEXT, _ -> never.acquire())) {
      Await.until("the handler hangs", never::hasQueuedThreads);
      loop.close(Duration.ZERO);
      Await.until("the handler is interrupted", () -> !never.hasQueuedThreads());
    }
    assertEquals(1, queen.pop(POP).message(0).deliveryAttempt());
  }

  @ParameterizedTest
  @EnumSource
  void theJobsOfADeadWorkerAreLeasedAndRunOneAtATime(DeliveryMode mode) {
    queue(
        QueueOptions.UNCHANGED.delivery(mode).with("retryLimitCounts", "deliveries"),
        "a",
        "b",
        "c",
        "d");
    crashTwiceWith("a", "b", "c", "d");
    var running = new AtomicInteger();
    var together = new CopyOnWriteArrayList<Integer>();
    Message.Handler<String> handler =
        _ -> {
          running.incrementAndGet();
          Await.until("no other job is leased", () -> queen.depth("q", "").processing() == 1);
          together.add(running.getAndDecrement());
        };
    try (var _ = queen.consume(settings.withThreads(4), Codec.TEXT, handler)) {
      assertEquals(List.of(), errorsAtTheEnd());
    }
    assertEquals(List.of(1, 1, 1, 1), together);
  }

  @Test
  void aProcessRunsOneSuspectAtATimeWhileQueuesWithoutOneGoOn() {
    for (var queue : List.of("q", "second")) {
      queen.configure(queue, SHARED);
      queen.send(NewMessage.of(queue, queue).partition("p"));
      crashTwiceIn(queue, "p");
    }
    queen.send(NewMessage.of("healthy", "healthy"));
    var begun = new CopyOnWriteArrayList<String>();
    Message.Handler<String> handler =
        job -> {
          begun.add(job.payload() + " " + job.attempt());
          never.acquire(job.payload().equals("q") ? 1 : 0);
        };
    var second = Consumption.Settings.of(PopRequest.fromQueue("second").waitUpTo(20_000), 600);
    try (var way = new CountingRelay(BROKER.get().awaitReady());
        var counted = new QueenTransport(way.url());
        var _ = queen.consume(settings, Codec.TEXT, handler)) {
      Await.until("the first suspect runs", never::hasQueuedThreads);
      try (var _ = counted.client(tenant).consume(second, Codec.TEXT, handler);
          var _ = queen.work("healthy", "g", String.class, handler)) {
        Await.until("the second is given back", () -> way.count("\"giveBack\":true") == 1);
        Await.until("the healthy job has run", () -> begun.size() == 2);
        assertEquals(1, way.count("/api/v1/pop/"), "the second worker pauses");
        never.release();
        Await.until("the second suspect runs", () -> begun.size() == 3);
      } finally {
        never.release();
      }
    }
    assertEquals(List.of("q 3", "healthy 1", "second 3"), begun);
  }

  @Test
  void onlyAFailureThatMakesADeadLetterIsLoggedAsAnError() {
    queue(SHARED.retryLimit(1).retryDelayMs(0));
    List.of("retried", "permanent")
        .forEach(job -> queen.send(NewMessage.of("q", job).transactionId(job)));
    Message.Handler<String> handler =
        job -> {
          throw job.payload().equals("permanent")
              ? new PermanentFailureException("no card")
              : new IllegalStateException("no card");
        };
    try (var log = new LibraryLog();
        var _ = queen.consume(Consumption.Settings.of(POP, 600), Codec.TEXT, handler)) {
      assertEquals(2, errorsAtTheEnd().size());
      for (var line :
          List.of(
              "WARN job retried of queue q failed on attempt 1: ",
              "ERROR job retried of queue q failed on attempt 2 and becomes a dead letter",
              "ERROR job permanent of queue q failed on attempt 1 and becomes a dead letter")) {
        assertEquals(1, log.count(line), line);
      }
    }
  }

  @Test
  void aHungJobOfADeadWorkerDoesNotStopTheOtherThreadsForGood() {
    queue(SHARED.retryLimit(100).with("retryLimitCounts", "deliveries"), "a", "b");
    crashTwiceWith("a", "b");
    var shortLeases = Consumption.Settings.of(POP, 1).withThreads(2).withOnFailure(_ -> {});
    try (var _ = queen.consume(shortLeases, Codec.TEXT, _ -> never.acquire())) {
      try {
        Await.until(
            "both threads run a job", Duration.ofSeconds(60), () -> never.getQueueLength() == 2);
      } finally {
        never.release(9);
      }
    }
  }

  @Test
  void aHandlerChoosesItsRetryTimeAndItsDeadLetterSaysWhereItFailed() {
    queue(SHARED.retryLimit(1).retryDelayMs(3_600_000), "a");
    Message.Handler<String> busy =
        _ -> {
          throw new RetryLaterException(Duration.ofMillis(1), "busy");
        };
    try (var _ = queen.consume(settings, Codec.TEXT, busy)) {
      var error = errorsAtTheEnd().getFirst();
      assertTrue(error.contains("busy\n  at ") && error.contains("(MisbehavingJobIT.java:"), error);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aHandlerOfBatchesPostponesItsWholeBatchAndHasNotFailed(DeliveryMode mode) {
    queue(QueueOptions.UNCHANGED.delivery(mode).retryLimit(0));
    List.of("a", "b").forEach(job -> queen.send(NewMessage.of("q", job), LONG));
    var attempts = new CopyOnWriteArrayList<Integer>();
    var failures = new CopyOnWriteArrayList<RuntimeException>();
    Consumption.Handler handler =
        batch -> {
          batch.forEach(job -> attempts.add(job.deliveryAttempt()));
          if (attempts.size() <= 2) {
            throw new PostponeException(Duration.ZERO);
          }
        };
    try (var _ =
        queen.consume(
            Consumption.Settings.of(POP.batch(2), 600).withOnFailure(failures::add), handler)) {
      assertEquals(List.of(), errorsAtTheEnd());
    }
    assertEquals(List.of(1, 1, 1, 1), attempts);
    assertEquals(List.of(), failures);
  }

  @Test
  void aDrainEndsWhenNoJobIsDue() {
    queue(SHARED, "a", "b");
    queen.send(NewMessage.of("q", "later").delay(LONG));
    var handled = new ArrayList<String>();
    queen.drain(settings, Codec.TEXT, job -> handled.add(job.payload()));
    assertEquals(List.of("a", "b"), handled.stream().sorted().toList());
    assertEquals(0, queen.depth("q", "").processing());
  }

  @Test
  void aScheduleThatCannotWorkIsLoggedOnce() {
    var hourly =
        TimerOperation.schedule("reports", "k", Cron.of("*/120 * * * *"), JsonBytes.ascii("1"));
    try (var log = new LibraryLog()) {
      queen.timers().setSchedule(hourly);
      queen.timers().setSchedule(hourly);
      assertEquals(1, log.count("120"));
    }
  }
}
