package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.ScriptedServer.Reply;
import dev.queencell.client.internal.json.AckResponse;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.PopResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the client classifies an error by its code, whatever its text. */
@Timeout(30)
class RefusalCodesTest {
  private static final ProducerOptions UNTIL_FLUSH =
      ProducerOptions.DEFAULTS.withDeliveryTimeoutMs(900_000).withLingerMs(600_000);
  private static final String QUEUED = "{'status':'queued'}";

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
  }

  private static Reply reply(int status, String text) {
    return Reply.json(status, text.replace('\'', '"'));
  }

  private static int items(ScriptedServer.Seen push) {
    return Json.tree(json(push.body())).path("items").size();
  }

  private static Reply eachItem(ScriptedServer.Seen push, String row) {
    return reply(201, Collections.nCopies(items(push), row).toString());
  }

  /** Sends eight messages together; fails unless all of them arrive. */
  private static void sendEight(Producer producer) throws InterruptedException {
    for (int i = 0; i < 7; i++) {
      var _ = producer.send("q", "p", json("1"));
    }
    var last = producer.send("q", "p", json("1"));
    producer.flush();
    assertEquals(PushStatus.QUEUED, last.join().status());
  }

  @Test
  void aProducerLearnsTheBurstOnce() throws Exception {
    var refusal = "{'error':'no','code':'payload_too_large','reason':'too_many_messages'}";
    try (var server =
            new ScriptedServer(
                push -> items(push) > 2 ? reply(413, refusal) : eachItem(push, QUEUED));
        var transport = new QueenTransport(server.url());
        var producer = transport.client(Caller.ANONYMOUS).producer(UNTIL_FLUSH)) {
      sendEight(producer);
      server.seen().clear();
      sendEight(producer);
      assertTrue(server.seen().stream().allMatch(push -> items(push) <= 2));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"in_doubt", "not_committed", "queue_full", "spool_full", "database_refused"})
  void aProducerOutlivesAPassingFailureWithAnyErrorText(String code) throws Exception {
    var pushes = new AtomicInteger();
    var failed = "{'status':'failed','error':'other words','code':'" + code + "'}";
    try (var server =
            new ScriptedServer(
                push -> eachItem(push, pushes.getAndIncrement() == 0 ? failed : QUEUED));
        var transport = new QueenTransport(server.url());
        var producer = transport.client(Caller.ANONYMOUS).producer(UNTIL_FLUSH)) {
      sendEight(producer);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          400 | {}                                         | INVALID
          413 | {'code':'payload_too_large'}               | INVALID
          201 | [{'status':'failed','code':'bad_request'}] | INVALID
          400 | {'code':'invalid_request'}                 | REFUSED
          400 | <h1>Plain HTTP sent to an HTTPS port</h1>  | REFUSED
          401 | {'code':'unauthorized'}                    | REFUSED
          403 | {'code':'storage_quota_exceeded'}          | REFUSED
          201 | [{'status':'failed','code':'refused'}]     | REFUSED
          429 | {'code':'queue_full'}                      | TIMED_OUT
          201 | [{'status':'failed','code':'queue_full'}]  | TIMED_OUT
          """)
  void anOfferBlamesItsMessageOnlyForItsOwnFaultAndWaitsForNoQueue(
      int status, String body, SendException.Reason reason) {
    try (var server = new ScriptedServer(_ -> reply(status, body));
        var transport = new QueenTransport(server.url())) {
      var results =
          transport
              .client(Caller.ANONYMOUS)
              .offer(List.of(NewMessage.of("q", "job")), Duration.ofHours(1));
      assertEquals(reason, ((SendException) results.getFirst().exceptionNow()).reason());
    }
  }

  @Test
  void aSendOutlastsTheRateLimitAndReportsThatItsOutcomeIsUnknown() {
    var replies =
        new ArrayDeque<>(
            List.of(
                reply(429, "{'code':'rate_limited'}"),
                reply(201, "[{'status':'failed','code':'in_doubt'}]"),
                reply(403, "{}")));
    try (var server = new ScriptedServer(_ -> replies.remove());
        var transport = new QueenTransport(server.url())) {
      var client = transport.client(Caller.ANONYMOUS);
      assertTrue(
          assertThrows(SendException.class, () -> client.send("q", "text")).outcomeUnknown());
      assertEquals(1, server.seen().stream().map(ScriptedServer.Seen::body).distinct().count());
      assertTrue(replies.isEmpty());
    }
  }

  @Test
  void aQueueThatKeepsItsOptionsIsAWarningUnlessAnEssentialOneDiffers() {
    var differing =
        new ArrayDeque<>(List.of("\"partitionConcurrency\",\"ttl\"", "\"ttl\",\"delivery\"", ""));
    try (var log = new LibraryLog();
        var server =
            new ScriptedServer(_ ->
                ScriptedServer.Reply.json(
                    403,
                    "{\"code\":\"forbidden\",\"differingOptions\":[%s]}"
                        .formatted(differing.remove())));
        var transport = new QueenTransport(server.url())) {
      Executable declare =
          () -> transport.client(Caller.ANONYMOUS).configure("q", QueueOptions.UNCHANGED);
      assertDoesNotThrow(declare);
      assertEquals(1, log.count("q keeps its options, because changing partitionConcurrency, ttl"));
      assertEquals(
          List.of("ttl", "delivery"),
          assertThrows(QueenStatusException.class, declare).differingOptions());
      assertEquals(403, assertThrows(QueenStatusException.class, declare).status());
    }
  }

  @Test
  void anExpiredLeaseIsRecognizedWithAnyErrorText() {
    var row = "{'index':0,'success':false,'error':'other words','code':'lease_expired'}";
    var expired = new AckResult.Refused(0, AckResult.LEASE_EXPIRED);
    assertEquals(expired, AckResponse.parse(json("[" + row + "]"), 1).refused().getFirst());
    var withPop = json("{'messages':[],'acknowledged':{'refused':[" + row + "]}}");
    assertEquals(
        expired,
        AckResponse.of(new PopResponse(withPop, "q", "").acknowledged(), 1).refused().getFirst());
  }
}
