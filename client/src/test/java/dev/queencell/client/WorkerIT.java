package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.AssertionFailedError;

/**
 * Tests {@code work} and {@code complete} against the real broker. Each test has its own tenant.
 */
@Timeout(180)
class WorkerIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private final QueenTransport transport = new QueenTransport(BROKER.get().awaitReady());
  private final Caller tenant = Caller.withTenant(UUID.randomUUID().toString());
  private final QueenClient queen = transport.client(tenant);
  private final List<RuntimeException> failures = new CopyOnWriteArrayList<>();
  private final List<Integer> ran = new CopyOnWriteArrayList<>();
  private final Consumption.Settings settings =
      Consumption.Settings.of("orders", "billing")
          .withLeaseSeconds(600)
          .withOnFailure(failures::add);

  record Order(int number) {}

  @AfterEach
  void disconnect() {
    transport.close();
  }

  private List<Receipt> orders(DeliveryMode mode, int count) {
    queen.configure("orders", QueueOptions.UNCHANGED.delivery(mode).retryLimit(1).retryDelayMs(0));
    return queen.sendAll(
        IntStream.range(0, count).mapToObj(n -> NewMessage.of("orders", new Order(n))).toList());
  }

  private void workOff(QueenClient client, Message.Handler<Order> handler) {
    Message.Handler<Order> counted =
        job -> {
          ran.add(job.payload().number());
          handler.handle(job);
        };
    try (var _ = client.work(settings, Order.class, counted)) {
      Await.until(
          "the orders are worked off", () -> queen.depth("orders", "billing").pending() == 0);
    }
  }

  private List<Integer> drained(String queue) {
    var numbers = new ArrayList<Integer>();
    queen.drain(queue, "test", Order.class, job -> numbers.add(job.payload().number()));
    return numbers;
  }

  @ParameterizedTest
  @EnumSource
  void aJobThatItsHandlerCompletesInAnyWayGetsNoSecondAck(DeliveryMode mode) {
    orders(mode, 12);
    workOff(
        queen,
        job -> {
          var invoice = NewMessage.of("invoices", job.payload());
          switch (job.payload().number()) {
            case 2, 9, 10 -> job.complete(invoice);
            case 4 ->
                queen.transaction(
                    new TransactionBatch().ack(job.popped(), AckStatus.COMPLETED).push(invoice));
            case 11 -> queen.ack(job.popped(), AckStatus.COMPLETED);
            default -> {}
          }
        });
    assertEquals(IntStream.range(0, 12).boxed().toList(), ran);
    assertEquals(List.of(), failures);
    assertEquals(List.of(2, 4, 9, 10), drained("invoices"));
  }

  @ParameterizedTest
  @EnumSource
  void aFailureAfterCompleteRepeatsNothingAndHoldsNothingUp(DeliveryMode mode) {
    orders(mode, 3);
    workOff(
        queen,
        job -> {
          job.complete(NewMessage.of("invoices", job.payload()));
          job.complete();
        });
    assertEquals(List.of(0, 1, 2), ran);
    assertEquals(List.of(0, 1, 2), drained("invoices"));
    assertTrue(failures.getFirst().getMessage().endsWith("is completed already"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anUndeclaredQueueKeepsOrderOnlyWhereAPartitionIsNamed(boolean isWorkerFirst) {
    int slow = 7;
    var together = new CountDownLatch(slow);
    var annIsDone = new CountDownLatch(1);
    Message.Handler<Order> handler =
        job -> {
          int number = job.payload().number();
          if (number == -1) {
            throw new RetryLaterException(Duration.ofHours(1), "no card");
          } else if (number == -2) {
            throw new PostponeException(Duration.ofHours(1));
          } else if (number < slow) {
            together.countDown();
            annIsDone.await();
          } else {
            together.await();
            ran.add(number);
            if (number == 19) {
              annIsDone.countDown();
            }
          }
        };
    var jobs =
        IntStream.range(-2, 20)
            .mapToObj(n -> NewMessage.of("orders", new Order(n)).partition(n < slow ? null : "ann"))
            .toList();
    if (!isWorkerFirst) {
      queen.sendAll(jobs);
    }
    try (var way = new CountingRelay(BROKER.get().awaitReady());
        var counted = new QueenTransport(way.url());
        var _ = counted.client(tenant).work(settings.withThreads(slow + 1), Order.class, handler)) {
      if (isWorkerFirst) {
        Await.until("the worker has popped", () -> way.count("GET /api/v1/pop/") > 0);
        queen.sendAll(jobs);
      }
      queen.send(NewMessage.of("orders", new Order(99)).delay(Duration.ofHours(1)));
      Await.value(
          "only the failed, the postponed and the delayed job are left",
          () -> queen.depth("orders", "billing").pending(),
          left -> left == 3);
    }
    assertEquals(IntStream.range(slow, 20).boxed().toList(), ran);
    assertEquals("jobs", queen.queue("orders").options().get("delivery"));
  }

  @ParameterizedTest
  @EnumSource
  void aHandlerKnowsItsLastAttempt(DeliveryMode mode) {
    orders(mode, 1);
    var flags = new CopyOnWriteArrayList<Boolean>();
    workOff(
        queen,
        job -> {
          flags.add(job.lastAttempt());
          throw new IllegalStateException("no card");
        });
    assertEquals(List.of(false, true), flags);
  }

  @Test
  void aFollowUpThatIsStoredAlreadyIsLeftOut() {
    orders(DeliveryMode.JOBS, 2);
    workOff(
        queen,
        job ->
            job.complete(
                NewMessage.of("statements", job.payload()).transactionId("january"),
                NewMessage.of("invoices", job.payload())));
    assertEquals(List.of(), failures);
    assertEquals(List.of(0), drained("statements"));
    assertEquals(List.of(0, 1), drained("invoices"));
  }

  @Test
  void aRefusedCompleteThrowsAndItsFailureNamesTheJob() {
    var refused = orders(DeliveryMode.SPAN, 2).getLast().transactionId();
    var marker = KvOperation.putIfAbsent("billed", "ann", new byte[] {'1'}).forever().required();
    workOff(queen, job -> job.complete(List.of(NewMessage.of("invoices", job.payload())), marker));
    assertEquals(List.of(0), drained("invoices"));
    var failure = (JobFailedException) failures.getLast();
    assertEquals("kv_precondition", ((RolledBackException) failure.getCause()).reason());
    assertEquals(List.of("orders", refused), List.of(failure.queue(), failure.transactionId()));
    var named = "job %s of queue orders failed on attempt %d".formatted(refused, failure.attempt());
    assertTrue(
        failure.attempt() > 1 && failure.getMessage().startsWith(named), failure::getMessage);
  }

  @Test
  void aCompleteThatNoRetryCanCureFailsOnceAndSaysWhatToDo() {
    orders(DeliveryMode.JOBS, 1);
    queen.configure("log", QueueOptions.UNCHANGED.delivery(DeliveryMode.SPAN));
    workOff(queen, job -> job.complete(NewMessage.of("log", "later").delay(Duration.ofHours(1))));
    assertEquals(List.of(0), ran);
    var error = failures.getFirst().getMessage();
    assertTrue(error.matches(".*becomes a dead letter.*correct its follow-ups.*"), error);
  }

  @Test
  void encryptionIsTurnedOffByAnExplicitFalse() {
    for (boolean on : new boolean[] {true, false}) {
      queen.configure("orders", QueueOptions.UNCHANGED.with("encryptionEnabled", on));
      assertEquals(on, queen.queue("orders").options().get("encryptionEnabled"));
    }
  }

  @Test
  void aPoppedMessageKnowsItsGroup() {
    orders(DeliveryMode.SHARED, 2);
    var popped = queen.pop(settings.request().batch(2));
    assertTrue(queen.ack(popped.message(0), AckStatus.COMPLETED).allSucceeded());
    assertTrue(
        queen
            .transaction(new TransactionBatch().ack(popped.message(1), AckStatus.COMPLETED))
            .committed());
    assertEquals(0, queen.depth("orders", "billing").pending());
  }

  @ParameterizedTest
  @EnumSource(names = {"SPAN", "ORDERED"})
  void aWorkerHoldsTenJobsOfAPartition(DeliveryMode mode) {
    orders(mode, 40);
    var held = new CopyOnWriteArrayList<Long>();
    workOff(queen, _ -> held.add(queen.depth("orders", "billing").processing()));
    assertEquals(10, Collections.max(held));
  }

  @Test
  void aPostponementInsideAFutureIsNoFailureAndNoError() {
    orders(DeliveryMode.SHARED, 1);
    var errors = new CopyOnWriteArrayList<Optional<Throwable>>();
    var registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }

              @Override
              public void onStop(Observation.Context context) {
                errors.add(Optional.ofNullable(context.getError()));
              }
            });
    var attempts = new CopyOnWriteArrayList<Integer>();
    workOff(
        QueenObservations.observe(queen, registry),
        job -> {
          attempts.add(job.attempt());
          if (attempts.size() == 1) {
            CompletableFuture.failedFuture(new PostponeException(Duration.ZERO)).join();
          }
        });
    assertEquals(List.of(1, 1), attempts);
    assertEquals(List.of(), failures);
    assertEquals(List.of(Optional.empty(), Optional.empty()), errors);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aJobThatAStopInterruptsIsGivenBackAlthoughItsHandlerReturns(boolean hasTimeout)
      throws InterruptedException {
    orders(DeliveryMode.SHARED, 1);
    var began = new CountDownLatch(1);
    var worker =
        queen.work(
            settings,
            Order.class,
            _ -> {
              try {
                began.countDown();
                new CountDownLatch(1).await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
    began.await();
    if (hasTimeout) {
      worker.close(Duration.ZERO);
    } else {
      Thread.currentThread().interrupt();
      worker.close();
      assertTrue(Thread.interrupted());
    }
    worker.await();
    assertEquals(1, queen.depth("orders", "billing").pending());
    assertEquals(1, queen.pop(settings.request()).message(0).deliveryAttempt());
  }

  @Test
  void aDrainThrowsItsHandlersFailedAssertion() {
    orders(DeliveryMode.SHARED, 3);
    Message.Handler<Order> checking =
        job -> {
          ran.add(job.payload().number());
          assertEquals(0, job.payload().number());
        };
    assertThrows(
        AssertionFailedError.class, () -> queen.drain("orders", "billing", Order.class, checking));
    assertEquals(List.of(0, 1), ran);
  }

  @Test
  void aReplayThatAnotherGroupWouldGetNeedsAQueueOrConsent() {
    orders(DeliveryMode.SHARED, 2);
    assertEquals(List.of(0, 1), drained("orders"));
    queen.drain(
        settings,
        Codec.json(Order.class),
        _ -> {
          throw new PermanentFailureException("no card");
        });
    var replay = Replay.of("orders").group("billing").limit(1);
    assertEquals(
        409, assertThrows(QueenStatusException.class, () -> queen.replay(replay)).status());
    for (var allowed : List.of(replay.toQueue("again"), replay.allGroups())) {
      var id = queen.replay(allowed).id();
      var status =
          Await.value("it is done", () -> queen.replayStatus(id), it -> it.state().equals("done"));
      assertEquals(1, status.moved());
    }
    assertEquals(List.of(0), drained("again"));
    assertEquals(List.of(1), drained("orders"));
  }

  @Test
  void sendAllNamesWhatIsUnsentAndSendingThatAgainStoresEachOnce() {
    queen.configure("paused", QueueOptions.UNCHANGED.with("paused", Map.of("pushes", true)));
    var messages =
        IntStream.range(0, 4)
            .mapToObj(n -> NewMessage.of(n % 2 == 0 ? "orders" : "paused", new Order(n)))
            .toList();
    var unsent = assertThrows(SendException.class, () -> queen.sendAll(messages)).unsent();
    queen.configure("paused", QueueOptions.UNCHANGED.with("paused", null));
    queen.sendAll(unsent);
    queen.sendAll(unsent);
    assertEquals(List.of(0, 2), drained("orders"));
    assertEquals(List.of(1, 3), drained("paused"));
  }
}
