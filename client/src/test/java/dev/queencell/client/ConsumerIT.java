package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the consume loop and typed messages against the real broker. Each test has its own tenant.
 */
@Timeout(180)
class ConsumerIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final String TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  private static final Codec<Integer> NUMBERS = Codec.json(Integer.class);
  private static QueenTransport transport;

  private final String tenant = UUID.randomUUID().toString();
  private final QueenClient queen = transport.client(Caller.withTenant(tenant));
  private final List<RuntimeException> failures = new CopyOnWriteArrayList<>();
  private final Consumption.Settings settings =
      Consumption.Settings.of(PopRequest.fromQueue("q").partitions(4).waitUpTo(20_000), 600)
          .withOnFailure(failures::add);

  record Order(int number, Instant at) {}

  @BeforeAll
  static void connect() {
    transport = new QueenTransport(BROKER.get().awaitReady());
  }

  @AfterAll
  static void disconnect() {
    transport.close();
  }

  /** Pushes 1 to {@code last}; odd and even numbers have a partition each. */
  private void pushNumbers(int last) {
    var batch = new PushBatch();
    for (int i = 1; i <= last; i++) {
      batch.add(NewMessage.of("q", NUMBERS, i).partition("p" + i % 2));
    }
    assertTrue(queen.push(batch).allAccepted());
  }

  private List<Integer> deadLettersAtTheEnd() {
    Await.until("the queue is worked off", () -> queen.depth("q", "").pending() == 0);
    var dead = new ArrayList<Integer>();
    for (var letter : Json.tree(queen.get("/api/v1/dlq?queue=q")).path("messages")) {
      dead.add(letter.path("data").asInt());
    }
    return dead;
  }

  @Test
  void ofAFailedBatchOnlyTheGuiltyMessageDies() {
    configure(DeliveryMode.SPAN);
    pushNumbers(12);
    var done = ConcurrentHashMap.<Integer>newKeySet();
    try (var _ =
        queen.consume(
            settings,
            batch -> {
              var numbers = new ArrayList<Integer>();
              for (var message : batch) {
                numbers.add(message.decode(NUMBERS));
              }
              if (numbers.contains(8)) {
                throw new StackOverflowError();
              }
              done.addAll(numbers);
            })) {
      assertEquals(List.of(8), deadLettersAtTheEnd());
    }
    assertEquals(11, done.size());
    assertTrue(failures.getFirst().getCause() instanceof StackOverflowError);
  }

  @Test
  void everyMessageHasItsOwnRetriesAndWhatSucceededDoesNotComeAgain() {
    configure(DeliveryMode.SPAN);
    pushNumbers(12);
    var tries = new ConcurrentHashMap<Integer, Integer>();
    try (var _ =
        queen.consume(
            settings,
            NUMBERS,
            message -> {
              if (tries.merge(message.payload(), 1, Integer::sum) <= 3 || message.payload() == 5) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("not yet");
              }
            })) {
      assertEquals(List.of(5), deadLettersAtTheEnd());
    }
    assertEquals(12, tries.size());
    assertEquals(List.of(4), tries.values().stream().distinct().toList());
  }

  @Test
  void aHandlerClosesItsLoopAndTheRestGoesBackAtOnce() throws InterruptedException {
    pushNumbers(6);
    var own = new CompletableFuture<Consumption>();
    var loop = queen.consume(settings, NUMBERS, _ -> own.get().close());
    assertTrue(loop.isRunning());
    own.complete(loop);
    loop.await();
    assertFalse(loop.isRunning());
    assertEquals(5, queen.pop(PopRequest.fromQueue("q").partitions(4).batch(200)).size());
    assertEquals(List.of(), failures);
  }

  private void configure(DeliveryMode mode) {
    queen.configure("q", QueueOptions.UNCHANGED.delivery(mode).retryLimit(3).retryDelayMs(0));
  }

  @ParameterizedTest
  @EnumSource
  void anAckTravelsWithThePopThatWaitsForTheNextMessage(DeliveryMode mode) {
    configure(mode);
    int count = 20;
    try (var way = new CountingRelay(BROKER.get().awaitReady());
        var counted = new QueenTransport(way.url())) {
      try (var _ = counted.client(Caller.withTenant(tenant)).consume(settings, NUMBERS, _ -> {})) {
        for (int i = 0; i < count; i++) {
          pushNumbers(1);
          Await.until("the ack is durable", () -> queen.depth("q", "").pending() == 0);
        }
        Await.until("the last pop has left", () -> way.count(" /api/v1/pop/") > count);
      }
      // On a busy machine an ack may leave before its pop does.
      long alone = way.count("POST /api/v1/ack");
      assertTrue(alone < count / 2, alone + " acks went alone");
      assertEquals(count + 1, way.count(" /api/v1/pop/"));
      assertEquals(count, alone + way.count("POST /api/v1/pop/"), "no ack is repeated");
    }
    assertEquals(List.of(), failures);
  }

  @ParameterizedTest
  @EnumSource
  void aLoopThatIsClosedAtFullSpeedLeavesNothingLeased(DeliveryMode mode) throws Exception {
    configure(mode);
    pushNumbers(2_000);
    var handled = ConcurrentHashMap.<Integer>newKeySet();
    var oneAPop =
        Consumption.Settings.of(settings.request().batch(1), 600)
            .withThreads(2)
            .withOnFailure(failures::add);
    for (int i = 0; i < 15; i++) {
      var running = new CountDownLatch(3);
      Message.Handler<Integer> handler =
          message -> {
            assertTrue(handled.add(message.payload()));
            running.countDown();
          };
      try (var _ = queen.consume(oneAPop, NUMBERS, handler)) {
        running.await();
      }
      Await.until("no message is leased", () -> queen.depth("q", "").processing() == 0);
      assertEquals(2_000 - handled.size(), queen.depth("q", "").pending());
    }
    assertEquals(List.of(), failures);
  }

  @ParameterizedTest
  @EnumSource
  void onePopServesAllIdleThreads(DeliveryMode mode) throws InterruptedException {
    configure(mode);
    var batch = new PushBatch();
    for (int i = 0; i < 8; i++) {
      batch.add(NewMessage.of("q", NUMBERS, i).partition("p" + i));
    }
    var leases = new CopyOnWriteArrayList<String>();
    var begun = new CountDownLatch(8);
    Message.Handler<Integer> handler =
        message -> {
          leases.add(message.popped().leaseId());
          begun.countDown();
          begun.await();
        };
    try (var _ =
        queen.consume(Consumption.Settings.of("q", "g").withThreads(8), NUMBERS, handler)) {
      queen.push(batch);
      begun.await();
    }
    assertEquals(1, Set.copyOf(leases).size());
  }

  @Test
  void aRefusedAckIsReportedWithoutTheWaitOfItsPop() {
    pushNumbers(1);
    var pop = PopRequest.fromQueue("q").waitUpTo(600_000);
    var acks = new AckBatch("other").add(queen.pop(pop).message(0), AckStatus.COMPLETED);
    var both = queen.ackAndPop(acks, pop);
    assertEquals(1, both.acked().refused().size());
    assertTrue(both.popped().isEmpty());
    assertEquals("", both.popRefused());
  }

  @Test
  void aSharedQueueKeepsAsManyMessagesUnderLeaseAsTheLoopHasThreads() throws InterruptedException {
    configure(DeliveryMode.SHARED);
    pushNumbers(40);
    var begun = new Semaphore(0);
    var mayEnd = new Semaphore(0);
    try (var _ =
        queen.consume(
            settings.withThreads(5),
            NUMBERS,
            _ -> {
              begun.release();
              mayEnd.acquire();
            })) {
      begun.acquire(5);
      mayEnd.release(12);
      begun.acquire(12);
      Await.value("12 are acked", () -> queen.depth("q", "").pending(), left -> left == 28);
      Await.value("5 are leased", () -> queen.depth("q", "").processing(), held -> held == 5);
      mayEnd.release(28);
      assertEquals(List.of(), deadLettersAtTheEnd());
    }
    assertEquals(23, begun.availablePermits());
    assertEquals(List.of(), failures);
  }

  @Test
  void aStuckJobAndAFailingOneHoldUpNoOtherEvenWithTheSameTransactionId() {
    configure(DeliveryMode.SHARED);
    queen.configure("q", QueueOptions.UNCHANGED.dedupWindowSeconds(0));
    for (int i = 1; i <= 20; i++) {
      queen.send(NewMessage.of("q", NUMBERS, i).transactionId("same"));
    }
    var tries = new ConcurrentHashMap<Integer, Integer>();
    var mayEnd = new CountDownLatch(1);
    try (var _ =
        queen.consume(
            settings.withThreads(4),
            NUMBERS,
            job -> {
              tries.merge(job.payload(), 1, Integer::sum);
              if (job.payload() == 9) {
                throw new IllegalStateException("never");
              } else if (job.payload() == 7) {
                mayEnd.await();
              }
            })) {
      Await.value("one is left", () -> queen.depth("q", "").pending(), left -> left == 1);
      mayEnd.countDown();
      assertEquals(List.of(9), deadLettersAtTheEnd());
    }
    assertEquals(4, tries.remove(9));
    assertEquals(Collections.nCopies(19, 1), List.copyOf(tries.values()));
  }

  @Test
  void anOrderedQueueKeepsEachPartitionsOrderThroughFailuresWhileAnotherStandsStill() {
    configure(DeliveryMode.ORDERED);
    pushNumbers(12);
    var handled = new CopyOnWriteArrayList<Integer>();
    var evenAreDone = new CountDownLatch(1);
    try (var _ =
        queen.consume(
            settings.withThreads(2),
            NUMBERS,
            job -> {
              if (job.payload() == 3) {
                evenAreDone.await();
              }
              handled.add(job.payload());
              if (job.payload() == 6) {
                throw new IllegalStateException("never");
              } else if (job.payload() == 12) {
                evenAreDone.countDown();
              }
            })) {
      assertEquals(List.of(6), deadLettersAtTheEnd());
    }
    assertEquals(List.of(1, 3, 5, 7, 9, 11), handled.stream().filter(n -> n % 2 == 1).toList());
    assertEquals(
        List.of(2, 4, 6, 6, 6, 6, 8, 10, 12), handled.stream().filter(n -> n % 2 == 0).toList());
  }

  @ParameterizedTest
  @EnumSource(names = {"SHARED", "ORDERED"})
  void aBatchHandlerThatClosesItsLoopGivesAllOfAWorkQueueBack(DeliveryMode mode)
      throws InterruptedException {
    configure(mode);
    pushNumbers(6);
    var own = new CompletableFuture<Consumption>();
    var loop =
        queen.consume(
            settings,
            _ -> {
              own.get().close();
              throw new IllegalStateException("closing");
            });
    own.complete(loop);
    loop.await();
    assertEquals(6, queen.pop(PopRequest.fromQueue("q").partitions(4).batch(200)).size());
  }

  /**
   * A program that consumes one message with a CPU-bound handler, which runs until the test ends
   * the program.
   */
  static final class Computing {
    private Computing() {}

    public static void main(String[] args) {
      var queen = new QueenTransport(URI.create(args[0])).client(Caller.withTenant(args[1]));
      queen
          .consume(
              Consumption.Settings.of(PopRequest.fromQueue("q"), 1),
              _ -> {
                System.out.println("computes");
                while (!Thread.currentThread().isInterrupted()) {
                  Thread.onSpinWait();
                }
              })
          .keepAlive();
    }
  }

  @Test
  void aProgramThatIsKeptAliveRenewsWhileItsHandlerComputesOnOneCpu() throws InterruptedException {
    var renewed = new CountDownLatch(1);
    var one = "{\"messages\":[{\"transactionId\":\"a\",\"partitionId\":\"P\",\"leaseId\":\"L\"}]}";
    try (var server =
            new ScriptedServer(request -> {
              if (request.target().endsWith("/extend")) {
                renewed.countDown();
              }
              return ScriptedServer.Reply.json(200, one);
            });
        var program =
            JavaProcess.ofClass(Computing.class.getName())
                .env("JAVA_TOOL_OPTIONS", "-XX:ActiveProcessorCount=1")
                .argument(server.url().toString())
                .argument(tenant)
                .start()) {
      program.awaitLine(Pattern.compile("computes"), Duration.ofMinutes(2));
      renewed.await();
    }
  }

  @Test
  void aMessageHasItsValueItsPlaceAndItsHeaders() throws Exception {
    queen.configure("q", QueueOptions.UNCHANGED.namespace("shop"));
    var orders = Codec.json(Order.class);
    var order = new Order(7, Instant.parse("2030-01-02T03:04:05Z"));
    var message = NewMessage.of("q", orders, order).partition("p").header("type", "pa\"id");
    assertEquals(PushStatus.QUEUED, queen.send(message).status());
    try (var producer = queen.producer()) {
      producer.send(message).get();
    }
    assertTrue(queen.transaction(new TransactionBatch().push(message)).committed());
    var seen = new LinkedBlockingQueue<Message<Order>>();
    var anyQueue = Consumption.Settings.of(PopRequest.discover("shop", "").waitUpTo(20_000), 600);
    try (var _ = queen.consume(anyQueue, orders, seen::add)) {
      for (long offset = 0; offset < 3; offset++) {
        var got = seen.take();
        assertEquals(
            List.of(order, "q", "p", offset, Map.of("type", "pa\"id")),
            List.of(got.payload(), got.queue(), got.partition(), got.offset(), got.headers()));
      }
    }
    var fetched = queen.offsets().fetch(List.of(new OffsetReads.From("q", "p", 0)), 0);
    assertEquals(Map.of("type", "pa\"id"), fetched.getFirst().records().getFirst().headers());
  }

  @Test
  void timersAndEphemeralMessagesKeepTheirHeaders() {
    var headers = Map.of("type", "paid");
    var payload = JsonBytes.ascii("1");
    queen.timers().apply(TimerOperation.schedule("q", "t", 3_600_000, payload).headers(headers));
    assertEquals(headers, queen.timers().get("q", "t").orElseThrow().headers());
    queen.ephemeral().push("q", null, List.of(payload), headers);
    assertEquals(
        headers, queen.ephemeral().pop(EphemeralQueues.Pop.fromQueue("q")).getFirst().headers());
  }

  @Test
  void aDelayedMessageWaitsAndARefusedOneThrows() throws Exception {
    queen.send(NewMessage.of("q", "say \"now\"").partition("p"));
    queen.send(NewMessage.of("q", "later").partition("p").delay(Duration.ofHours(1)));
    var inTransaction = NewMessage.of("next", "later").partition("p").delay(Duration.ofHours(1));
    assertTrue(queen.transaction(new TransactionBatch().push(inTransaction)).committed());
    assertEquals(0, queen.pop(PopRequest.fromQueue("next")).size());
    var popped = queen.pop(PopRequest.fromQueue("q").batch(9));
    assertEquals(1, popped.size());
    assertEquals("say \"now\"", popped.message(0).decode(Codec.TEXT));
    queen.configure("q", QueueOptions.UNCHANGED.retentionSeconds(600));
    var tooLate = NewMessage.of("q", "x").partition("p").delay(Duration.ofDays(1));
    assertThrows(SendException.class, () -> queen.send(tooLate));
  }

  @Test
  void theTraceContextGoesFromEveryKindOfSendToTheHandler() throws Exception {
    var stopped = new LinkedBlockingQueue<String>();
    var registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(new Tracing(stopped));
    var observed = QueenObservations.observe(queen, registry);
    var message = NewMessage.of("q", "a");
    observed.send(message);
    observed.push(new PushBatch().add(message));
    observed.transaction(new TransactionBatch().push(message));
    try (var producer = observed.producer()) {
      producer.send("q", null, JsonBytes.ascii("1")).get();
    }
    for (var name : List.of("send q", "send (batch)", "send (batch)", "send q")) {
      assertEquals(name, stopped.take());
    }
    try (var _ = observed.consume(settings, Codec.TEXT, _ -> {})) {
      for (int i = 0; i < 4; i++) {
        assertEquals("consume q " + TRACE, stopped.take());
      }
    }
  }

  /**
   * A fake tracer that adds a trace context to sent messages, and records each observation with the
   * context that it received.
   */
  private record Tracing(LinkedBlockingQueue<String> stopped)
      implements ObservationHandler<Observation.Context> {
    @Override
    public boolean supportsContext(Observation.Context context) {
      return true;
    }

    @Override
    public void onStart(Observation.Context context) {
      if (context instanceof SenderContext<?> sender) {
        inject(sender);
      }
    }

    @Override
    public void onStop(Observation.Context context) {
      stopped.add(
          context.getContextualName()
              + (context instanceof ReceiverContext<?> receiver ? " " + extract(receiver) : ""));
    }

    private static <C> void inject(SenderContext<C> sender) {
      sender.getSetter().set(sender.getCarrier(), "traceparent", TRACE);
    }

    private static <C> String extract(ReceiverContext<C> receiver) {
      return receiver.getGetter().get(receiver.getCarrier(), "traceparent");
    }
  }
}
