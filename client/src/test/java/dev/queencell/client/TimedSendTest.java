package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.ScriptedServer.Reply;
import dev.queencell.client.SendException.Reason;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.testsupport.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests sends with a timeout, against a server that responds only when the test allows it. */
@Timeout(120)
class TimedSendTest {
  private static final Duration LONG = Duration.ofMinutes(10);

  private final CountDownLatch mayRespond = new CountDownLatch(1);
  private final CountDownLatch unanswered = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CopyOnWriteArrayList<String> stored = new CopyOnWriteArrayList<>();
  private final ScriptedServer server = new ScriptedServer(this::store);
  private final QueenTransport transport =
      new QueenTransport(
          server.url(), QueenTransport.Options.DEFAULTS.withResponseTimeoutMs(LONG.toMillis()));
  private final QueenClient queen = transport.client(Caller.ANONYMOUS);

  private Reply store(ScriptedServer.Seen request) throws InterruptedException {
    mayRespond.await();
    var texts = Json.tree(JsonBytes.ascii(request.body())).findValuesAsString("payload");
    if (texts.contains("huge")) {
      return Reply.json(413, "{}");
    }
    if (texts.contains("unanswered")) {
      unanswered.countDown();
      ended.await();
    }
    stored.addAllAbsent(texts);
    return Reply.json(201, texts.stream().map(_ -> "{\"status\":\"queued\"}").toList().toString());
  }

  @AfterEach
  void close() {
    mayRespond.countDown();
    ended.countDown();
    transport.close();
    server.close();
  }

  private record Waiting(Thread thread, FutureTask<Receipt> result) {
    SendException failure() {
      return (SendException) assertThrows(ExecutionException.class, result::get).getCause();
    }
  }

  /** Begins a send, and returns once it waits and a request is at the server. */
  private Waiting begin(String text) {
    var result = new FutureTask<>(() -> queen.send(NewMessage.of("q", text), LONG));
    var thread = Thread.ofPlatform().daemon().start(result);
    Await.until(
        "the send waits",
        () -> thread.getState() == Thread.State.TIMED_WAITING && !server.seen().isEmpty());
    return new Waiting(thread, result);
  }

  @Test
  void waitingSendsShareAPushInOrderAndARefusedOneFailsAlone() throws Exception {
    var sends = List.of(begin("a"), begin("b"), begin("huge"), begin("c"));
    mayRespond.countDown();
    assertEquals(Reason.INVALID, sends.get(2).failure().reason());
    assertEquals(PushStatus.QUEUED, sends.get(3).result.get().status());
    assertTrue(
        server.seen().stream().anyMatch(push -> push.body().matches(".*\"b\".*\"huge\".*\"c\".*")));
    queen.send(NewMessage.of("q", "d"), LONG);
    assertEquals(List.of("a", "b", "c", "d"), stored);
  }

  @Test
  void aCancelledSendWhoseRequestGetsNoResponseFailsNoOther() throws Exception {
    var sends = List.of(begin("a"), begin("unanswered"), begin("huge"), begin("b"));
    mayRespond.countDown();
    unanswered.await();
    sends.get(1).thread.interrupt();
    assertEquals(PushStatus.QUEUED, sends.get(3).result.get().status());
  }

  @Test
  void aLargeSendIsNotRepeatedWhileItsUploadMayStillProgress() {
    var large = NewMessage.of("q", "x".repeat(500_000));
    assertThrows(SendException.class, () -> queen.send(large, Duration.ofSeconds(3)));
    Await.until("the push has arrived", () -> !server.seen().isEmpty());
    assertEquals(1, server.seen().size());
  }

  @Test
  void aGatheringSendThrowsTheRefusalOfItsRequest() {
    mayRespond.countDown();
    var huge = NewMessage.of("q", "huge");
    var refusal = assertThrows(QueenStatusException.class, () -> queen.gathering(LONG).send(huge));
    assertEquals(413, refusal.status());
  }

  @Test
  void aSendThatEndsEarlyReportsWhetherItsMessageMayBeStored() {
    var underWay = begin("under way");
    var waiting = begin("cancelled");
    var late =
        assertThrows(
            SendException.class,
            () -> queen.send(NewMessage.of("q", "late"), Duration.ofMillis(50)));
    assertEquals(Reason.TIMED_OUT, late.reason());
    assertFalse(late.outcomeUnknown());
    waiting.thread.interrupt();
    assertEquals(Reason.ABORTED, waiting.failure().reason());
    assertFalse(waiting.failure().outcomeUnknown());
    underWay.thread.interrupt();
    assertTrue(underWay.failure().outcomeUnknown());

    mayRespond.countDown();
    queen.send(NewMessage.of("q", "next"), LONG);
    assertEquals(List.of("under way", "next"), stored);
  }
}
