package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.ScriptedServer.Reply;
import dev.queencell.client.SendException.Reason;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests sending single messages to the real broker, directly and through relays that inject network
 * faults.
 */
@Timeout(120)
class ProducerIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final Caller CALLER = Caller.withTenant(UUID.randomUUID().toString());
  private static final ProducerOptions SMALL = ProducerOptions.DEFAULTS.withBatch(20, 1 << 20);
  private static final ProducerOptions UNTIL_FLUSH =
      ProducerOptions.DEFAULTS.withDeliveryTimeoutMs(900_000).withLingerMs(600_000);
  private static URI url;
  private static QueenTransport transport;
  private static QueenClient client;
  private final String queue = "q" + UUID.randomUUID();

  @BeforeAll
  static void start() {
    url = BROKER.get().awaitReady();
    transport = new QueenTransport(url);
    client = transport.client(CALLER);
  }

  @AfterAll
  static void stop() {
    transport.close();
  }

  private CompletableFuture<Receipt> send(Producer producer, String partition, Object json)
      throws InterruptedException {
    return producer.send(queue, partition, json.toString().getBytes(UTF_8));
  }

  private List<String> stored(String partition) {
    var popped = client.pop(PopRequest.fromPartition(queue, partition).batch(1000).autoAck());
    return popped.messages().stream().map(m -> new String(m.payload(), UTF_8)).toList();
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  private static SendException failure(CompletableFuture<Receipt> future) {
    return (SendException) assertThrows(CompletionException.class, future::join).getCause();
  }

  private static Reply forward(ScriptedServer.Seen request) {
    var body = new JsonBytes(request.body().getBytes(UTF_8));
    return client.requests.post(
        request.target(), body, response -> Reply.json(201, new String(response, UTF_8)));
  }

  /** Sends from a thread for each of six partitions, and finds every message once and in order. */
  private List<Receipt> arriveInOrder(URI through, int each) throws Exception {
    var futures = new ConcurrentLinkedQueue<CompletableFuture<Receipt>>();
    try (var transport = new QueenTransport(through);
        var producer = transport.client(CALLER).producer(SMALL.withBufferBytes(100_000));
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var partition : numbers(6)) {
        var _ =
            threads.submit(() -> {
              for (int i = 0; i < each; i++) {
                futures.add(send(producer, partition, i));
              }
              return null;
            });
      }
    }
    numbers(6).forEach(partition -> assertEquals(numbers(each), stored(partition)));
    return futures.stream().map(CompletableFuture::resultNow).toList();
  }

  @Test
  void partitionsKeepTheirOrderAtFullSpeed() throws Exception {
    for (var receipt : arriveInOrder(url, 500)) {
      assertEquals(PushStatus.QUEUED, receipt.status());
      assertEquals(7, UUID.fromString(receipt.transactionId()).version());
    }
  }

  @Test
  void connectionsThatBreakAfterTheCommitCostNeitherOrderNorExactness() throws Exception {
    try (var listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      Thread.startVirtualThread(() -> relay(listener, 5));
      var receipts = arriveInOrder(URI.create("http://127.0.0.1:" + listener.getLocalPort()), 100);
      assertTrue(receipts.stream().anyMatch(r -> r.status() == PushStatus.DUPLICATE));
    }
  }

  /** Relays connections to the broker, and cuts the first few when their response begins. */
  private static void relay(ServerSocket listener, int cuts) {
    try (var near = listener.accept();
        var far = new Socket(url.getHost(), url.getPort())) {
      Thread.startVirtualThread(() -> relay(listener, cuts - 1));
      Thread.startVirtualThread(
          new FutureTask<>(() -> near.getInputStream().transferTo(far.getOutputStream())));
      near.getOutputStream().write(far.getInputStream().read());
      if (cuts <= 0) {
        far.getInputStream().transferTo(near.getOutputStream());
      }
    } catch (IOException e) {
      // The test has closed the listener or its transport.
    }
  }

  @Test
  void passingRefusalsAreRepeatedAndAPushOverTheBurstIsHalved() throws Exception {
    var count = new AtomicInteger();
    try (var gate =
        new ScriptedServer(request -> {
          if (Json.tree(request.body().getBytes(StandardCharsets.UTF_8)).path("items").size()
              > 12) {
            return Reply.json(413, "{\"reason\":\"too_many_messages\"}");
          }
          return switch (count.incrementAndGet() % 9) {
            case 1 -> new Reply(429, "{}", Map.of("Retry-After", "0"));
            case 4 -> Reply.json(503, "{}");
            default -> forward(request);
          };
        })) {
      assertEquals(360, arriveInOrder(gate.url(), 60).size());
    }
  }

  @Test
  void sendsShareAPushUpToItsBytes() throws Exception {
    try (var producer = client.producer(UNTIL_FLUSH.withBatch(500, 50_000))) {
      for (var partition : numbers(8)) {
        assertFalse(send(producer, partition, '"' + "x".repeat(10_000) + '"').isDone());
      }
      producer.flush();
      assertEquals(2, producer.requests());
      assertEquals(1, stored("7").size());
    }
  }

  @Test
  void aCheckedMessageFailsEarlyIfAndOnlyIfTheBrokerFindsItInvalid() {
    var plain = NewMessage.of(queue, "job");
    var names =
        Stream.of("a\tb", "\177", "\205", ".", "a/..", "..\\a", "...", "a.b/c", "\ud800", "👑");
    var messages =
        Stream.concat(
            Stream.concat(names, Stream.of("ä".repeat(128), "a".repeat(255))).map(plain::partition),
            Stream.of(
                NewMessage.of("", "job"),
                plain.partition(""),
                plain.transactionId("i".repeat(65_535)),
                plain.transactionId("i".repeat(65_536))));
    for (var message : messages.toList()) {
      var result = client.offer(List.of(message), Duration.ofMinutes(1)).getFirst();
      if (result.state() == Future.State.SUCCESS) {
        assertEquals(message, message.checked());
      } else {
        assertEquals(Reason.INVALID, ((SendException) result.exceptionNow()).reason());
        assertThrows(IllegalArgumentException.class, message::checked);
      }
    }
  }

  @Test
  void aBadMessageHaltsOnlyItsPartitionUntilThatIsResumed() throws Exception {
    try (var producer = client.producer(UNTIL_FLUSH)) {
      var before = send(producer, "a", 0);
      var bad = send(producer, "a", "{\"n\":nope}");
      var after = send(producer, "a", 2);
      var stranger = send(producer, "b", 0);
      producer.flush();
      assertEquals(PushStatus.QUEUED, before.resultNow().status());
      assertEquals(PushStatus.QUEUED, stranger.resultNow().status());
      assertEquals(Reason.INVALID, failure(bad).reason());
      assertFalse(failure(bad).outcomeUnknown());
      assertEquals(failure(bad), failure(after).getCause());
      assertEquals(Reason.PARTITION_HALTED, failure(send(producer, "a", 3)).reason());
      producer.resume(queue, "a");
      assertFalse(send(producer, "a", 1).isDone());
    }
    assertEquals(numbers(2), stored("a"));
  }

  @Test
  void aFullQueueThatAsksForPatienceHoldsUpNoOtherQueue() throws Exception {
    client.configure(queue, QueueOptions.UNCHANGED.with("maxSize", 1).with("backPressure", true));
    try (var producer = client.producer(SMALL.withPushesMax(1))) {
      var first = send(producer, "a", 0);
      var second = send(producer, "a", 1);
      first.join();
      Await.until("a further attempt", () -> producer.requests() > 1);
      producer.send("other", null, "0".getBytes(UTF_8)).join();
      assertFalse(second.isDone());
      client.configure(queue, QueueOptions.UNCHANGED.with("maxSize", 0));
    }
    assertEquals(numbers(2), stored("a"));
  }

  @Test
  void anItemThatTheBrokerFailsCarriesTheReason() throws Exception {
    client.configure(queue, QueueOptions.UNCHANGED.with("maxSize", 1));
    try (var producer = client.producer()) {
      send(producer, "a", 0).join();
      assertEquals(
          queue + "/a: refused: queue is full", failure(send(producer, "a", 1)).getMessage());
    }
  }

  @Test
  void partitionsTravelSideBySideAndAFullBufferMakesTheSenderWait() throws Exception {
    var open = new CountDownLatch(1);
    try (var gate =
            new ScriptedServer(request -> {
              open.await();
              return forward(request);
            });
        var transport = new QueenTransport(gate.url());
        var producer =
            transport.client(CALLER).producer(SMALL.withBatch(1, 1).withBufferBytes(1000))) {
      var held = List.of(send(producer, "a", 0), send(producer, "a", 1), send(producer, "b", 0));
      Await.until("two pushes", () -> gate.seen().size() == 2);
      var fourth = new FutureTask<>(() -> send(producer, "a", 2).join());
      var sender = Thread.startVirtualThread(fourth);
      Await.until("a wait for room", () -> sender.getState() == Thread.State.TIMED_WAITING);
      assertEquals(2, producer.requests());
      assertTrue(held.stream().noneMatch(CompletableFuture::isDone));
      open.countDown();
      assertEquals(PushStatus.QUEUED, fourth.get().status());
    }
    assertEquals(numbers(3), stored("a"));
  }

  @Test
  void aServerThatStaysAwayEndsInATimeout() throws Exception {
    try (var gate = new ScriptedServer(_ -> Reply.json(503, "{}"));
        var transport = new QueenTransport(gate.url());
        var producer = transport.client(CALLER).producer(SMALL.withDeliveryTimeoutMs(200))) {
      var failure = failure(send(producer, "a", 0));
      assertEquals(Reason.TIMED_OUT, failure.reason());
      assertEquals(!gate.seen().isEmpty(), failure.outcomeUnknown());
    }
  }

  @Test
  void whatCannotBeSentIsRefusedAtOnce() throws Exception {
    var transport = new QueenTransport(url);
    var producer = transport.client(CALLER).producer(SMALL.withBufferBytes(1000));
    for (var text : List.of("", "[1", "\"a\\\"", "1},{\"payload\":2", "1".repeat(1000))) {
      assertThrows(IllegalArgumentException.class, () -> send(producer, "a", text).join(), text);
    }
    transport.close();
    var aborted = failure(send(producer, "a", 0));
    assertEquals(Reason.ABORTED, aborted.reason());
    assertFalse(aborted.outcomeUnknown());
    producer.close();
    assertThrows(IllegalStateException.class, () -> send(producer, "b", 0).join());
  }

  @Test
  void aMessageThatTheSpoolRefusesIsSentAgain() throws Exception {
    var full = Reply.json(201, "[{\"index\":0,\"status\":\"failed\",\"code\":\"spool_full\"}]");
    var count = new AtomicInteger();
    try (var gate =
            new ScriptedServer(request -> count.getAndIncrement() == 0 ? full : forward(request));
        var transport = new QueenTransport(gate.url());
        var producer = transport.client(CALLER).producer()) {
      assertEquals(PushStatus.QUEUED, send(producer, "a", 0).join().status());
    }
    assertEquals(numbers(1), stored("a"));
  }

  @Test
  void aCallbackSendsIntoAFullBufferAndNeverWaitsForItself() throws Exception {
    // The buffer takes three messages, and so does the reserve.
    var producer = client.producer(UNTIL_FLUSH.withBatch(500, 1).withBufferBytes(1000));
    var callback =
        new FutureTask<>(() -> {
          for (int i = 3; i < 7; i++) {
            assertFalse(send(producer, "a", i).isDone());
          }
          assertThrows(SendException.class, () -> send(producer, "a", 7).join());
          assertThrows(IllegalStateException.class, producer::flush);
          producer.close();
          return null;
        });
    var _ = send(producer, "a", 0).thenRun(callback);
    assertFalse(send(producer, "a", 1).isDone());
    assertFalse(send(producer, "a", 2).isDone());
    producer.flush();
    callback.get();
    producer.close();
    assertEquals(numbers(7), stored("a"));
  }
}
