package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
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

/** Jobs that hang, fail or kill their worker, against the real broker; each test is a tenant. */
@Timeout(180)
class MisbehavingJobIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final PopRequest POP = PopRequest.fromQueue("q").partitions(9).waitUpTo(20_000);
  private static final QueueOptions SHARED = QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED);
  private static final Duration LONG = Duration.ofHours(1);

  private final QueenTransport transport = new QueenTransport(BROKER.get().awaitReady());
  private final QueenClient queen =
      transport.client(Caller.withTenant(UUID.randomUUID().toString()));
  private final Consumption.Settings settings = new Consumption.Settings(POP, 1, 600, _ -> {});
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

  private List<String> errorsAtTheEnd() {
    Await.until("the queue is worked off", () -> queen.depth("q", "").pending() == 0);
    return Json.tree("dlq", queen.get("/api/v1/dlq?queue=q")).findValuesAsText("errorMessage");
  }

  @Test
  void aHandlerThatIgnoresItsInterruptFailsAtItsTimeLimitAndFreesItsThread() {
    queue(SHARED.retryLimit(0), "a", "b");
    try (var _ =
        queen.consume(
            settings, Duration.ofMillis(100), Codec.TEXT, _ -> never.acquireUninterruptibly())) {
      assertEquals(
          2, errorsAtTheEnd().stream().filter(text -> text.contains("time limit")).count());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStopWithALimitGivesTheRunningJobBack(boolean hasTimeLimit) throws InterruptedException {
    queue(SHARED.retryLimit(0), "a");
    try (var loop =
        queen.consume(settings, hasTimeLimit ? LONG : null, Codec.TEXT, _ -> never.acquire())) {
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
    assertEquals(4, queen.pop(POP.leaseSeconds(1)).size());
    Await.until("the lease has expired", () -> queen.depth("q", "").processing() == 0);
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
  void aHungJobOfADeadWorkerDoesNotStopTheOtherThreadsForGood() {
    queue(SHARED.retryLimit(100).with("retryLimitCounts", "deliveries"), "hang", "hang");
    assertEquals(2, queen.pop(POP.leaseSeconds(1)).size());
    Await.until("the lease has expired", () -> queen.depth("q", "").processing() == 0);
    var shortLeases = new Consumption.Settings(POP, 2, 1, _ -> {});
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
  void settingsThatCannotWorkAreLoggedOnce() {
    var hourly =
        TimerOperation.schedule("reports", "k", Cron.of("*/120 * * * *"), JsonBytes.ascii("1"));
    queen.configure("shared", SHARED);
    try (var log = new LibraryLog();
        var _ = queen.consume(settings.withThreads(2), Codec.TEXT, _ -> {})) {
      for (int i = 0; i < 2; i++) {
        queen.send(NewMessage.of("shared", "a").delay(LONG), LONG);
        queen.send(NewMessage.of("undeclared", "a").delay(LONG), LONG);
        queen.timers().setSchedule(hourly);
        queen.send(NewMessage.of("q", "a"));
        errorsAtTheEnd();
      }
      Await.until("the delay is logged", () -> log.count("in queue undeclared") > 0);
      for (var text : List.of("holds back", "on one thread", "120")) {
        assertEquals(1, log.count(text), text);
      }
    }
  }
}
