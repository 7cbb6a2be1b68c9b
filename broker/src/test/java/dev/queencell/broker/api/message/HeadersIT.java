package dev.queencell.broker.api.message;

import static dev.queencell.broker.StateFixture.schedule;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.StateCase;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Message;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests that message headers survive every way into and out of a queue. */
@Timeout(180)
class HeadersIT extends StateCase {

  private static final String SENT = ",'headers':{'type':'paid-ü'}";
  private static final String SHOWN = "{\"type\":\"paid-ü\"}";
  private static final String TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

  private final ApiClient client = cell.tenant();
  private final ApiClient wire = cell.api.as(client.tenant());

  private JsonNode push(String more) {
    return client.postOk("push", "{'items':[{'queue':'q','payload':1" + more + "}]}").get(0);
  }

  private Message take() {
    return wire.pop("q", "batch=1&wait=true&timeout=150000").getFirst();
  }

  private static void assertShown(JsonNode message) {
    assertEquals(SHOWN, message.path("headers").toString(), message::toString);
  }

  /** The rows of this tenant's queues in which a column holds the header in plain text. */
  private long legible(String rows, String column) {
    return cell.count(
        "%s JOIN queen.queues q ON q.id = queue_id WHERE q.tenant = '%s' AND position('paid-' IN %s) > 0"
            .formatted(rows, client.tenant(), column));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void headersReachEveryReaderAndSurviveBothKindsOfReplay(boolean encrypted) {
    wire.configure("q", "{\"encryptionEnabled\":" + encrypted + "}");
    push(SENT);
    long legible = encrypted ? 0 : 1;
    assertEquals(
        legible,
        legible("queen.segments JOIN queen.partitions p ON p.id = partition_id", "frames"));
    assertShown(wire.get("messages?queue=q").json().at("/messages/0"));
    var place = "{'entries':[{'queue':'q','partition':'Default','offset':0}]}";
    assertShown(client.postOk("fetch", place).at("/entries/0/records/0"));
    var message = take();
    assertShown(message.json());
    wire.ack(message, "dlq");
    assertEquals(legible, legible("queen.dead_letters", "headers"));
    var letter = client.getOk("dlq?queue=q").at("/messages/0");
    assertShown(letter);
    wire.post("dlq/" + letter.get("id").asString() + "/replay", Json.object());
    message = take();
    assertShown(message.json());
    wire.ack(message, "dlq");
    var job = wire.post("dlq/replay", Json.object().put("queue", "q"));
    assertEquals(2, job.status() / 100, job.body());
    assertShown(take().json());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTimerKeepsItsHeadersUntilItFires(boolean encrypted) {
    wire.configure("q", "{\"encryptionEnabled\":" + encrypted + "}");
    client.postOk("timers", "[" + schedule("t", 600_000, "a", Json.bytes("a"), SENT) + "]");
    assertEquals(encrypted ? 0 : 1, cell.rows(client, "attributes::text LIKE '%paid-%'"));
    assertTrue(client.getOk("timers/q/t").get("headers").has(encrypted ? "authTag" : "type"));
    client.postOk("timers", "[" + schedule("t", 0, "b", Json.bytes("b"), SENT) + "]");
    assertShown(take().json());
  }

  @Test
  void transactionsAndEphemeralQueuesCarryHeaders() {
    client.postOk(
        "transaction", "{'operations':[{'type':'push','queue':'q','payload':1" + SENT + "}]}");
    assertShown(take().json());
    client.postOk("ephemeral/push", "{'queue':'q','messages':[{'payload':1" + SENT + "}]}");
    assertShown(client.getOk("ephemeral/pop?queue=q").at("/messages/0"));
  }

  private void sendTraced(String path, String body, String traceparent) {
    wire.with("traceparent", traceparent)
        .with("tracestate", "a=1")
        .with("tracestate", "b=\"2")
        .postOk(path, body);
  }

  private static String traceOf(JsonNode message) {
    var headers = message.path("headers");
    return (headers.path("traceparent").asString("")
            + " "
            + headers.path("tracestate").asString(""))
        .strip();
  }

  @ParameterizedTest
  @ValueSource(strings = {"push", "push?again=true", "transaction"})
  void theRequestsTraceContextGoesToItemsWithoutAValidOne(String path) {
    var own = TRACE.replace("4bf9", "1111");
    var items =
        Stream.of(
                "",
                ",'traceparent':'" + own + "'",
                ",'traceparent':'" + own + "','tracestate':'c=3'",
                ",'traceparent':'x','tracestate':'c=3'",
                ",'headers':{'traceparent':'" + own + "'}")
            .map(more ->
                "{'type':'push','queue':'q','transactionId':'%s','payload':1%s}"
                    .formatted(UUID.randomUUID(), more))
            .toList();
    var list = path.equals("transaction") ? "operations" : "items";
    sendTraced(path, "{'%s':%s}".formatted(list, items), TRACE);
    sendTraced("push", "{'items':[{'queue':'q','payload':1}]}", "ff" + TRACE.substring(2));
    var ofRequest = TRACE + " a=1,b=\"2";
    assertEquals(
        List.of(ofRequest, own, own + " c=3", ofRequest, own, ""),
        wire.pop("q", "batch=6").stream().map(message -> traceOf(message.json())).toList());
  }

  @Test
  void theRequestsTraceStateGoesToABoundedNumberOfItems() {
    sendTraced(
        "push", "{'items':" + Collections.nCopies(1_001, "{'queue':'q','payload':1}") + "}", TRACE);
    var messages = wire.pop("q", "batch=1001");
    assertTrue(messages.get(999).json().get("headers").has("tracestate"));
    assertEquals(TRACE, traceOf(messages.get(1_000).json()));
  }

  @Test
  void anItemsTraceContextIsValidatedOutsideOfPushesToo() {
    var message = "{'payload':1,'traceparent':'%s','tracestate':'c=3'}";
    client.postOk(
        "ephemeral/push",
        "{'queue':'q','messages':[%s,%s]}"
            .formatted(message.formatted(TRACE), message.formatted("x")));
    var messages = client.getOk("ephemeral/pop?queue=q&batch=2").get("messages");
    assertEquals(TRACE + " c=3", traceOf(messages.get(0)));
    assertFalse(messages.get(1).has("headers"));
  }

  @Test
  void valuesThatAreNoStringsAreKeptAsText() {
    push(",'headers':{'n':1,'o':{'a':2},'no':null}");
    assertEquals("{\"n\":\"1\",\"o\":\"{\\\"a\\\":2}\"}", take().json().get("headers").toString());
    assertEquals("queued", push(",'headers':[]").get("status").asString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "push | {'items':[{'queue':'q','payload':1},{'queue':'q','payload':2,%s}]} | items[1]",
        "transaction | {'operations':[{'type':'push','queue':'q',%s}]} | operations[0]",
        "ephemeral/push | {'queue':'q','messages':[{'payload':1,%s}]} | messages[0]",
        "timers | {'operations':[{'op':'schedule','queue':'q','timerKey':'k','txn':'t','delayMs':0,'payload':'MQ==',%s}]} | operations[0]"
      })
  void headersThatCannotBeStoredWholeRefuseTheRequest(String route, String body, String item) {
    var problems =
        Map.of(
            filled(33, 0),
            "holds more than 32 entries",
            filled(1, 4_097),
            "is more than 4096 bytes",
            filled(32, 4_097),
            "is more than 4096 bytes",
            "{'traceparent':'%s'}".formatted("x".repeat(5_000)),
            "is more than 4096 bytes",
            "{'cut':'\\ud83d'}",
            "holds a lone surrogate",
            "[1]",
            "must be an object");
    problems.forEach((headers, problem) -> {
      var response = wire.post(route, body.formatted("'headers':" + headers).replace('\'', '"'));
      assertEquals(400, response.status(), response::body);
      assertTrue(response.body().contains(item + ".headers " + problem), response::body);
    });
    assertEquals(List.of(), wire.pop("q", ""));
  }

  @Test
  void aTraceContextComesOnTopOfFullHeadersAlsoWhenTheyArePassedOn() {
    var items = "{'items':[{'queue':'q','payload':1,'headers':%s}]}";
    sendTraced("push", items.formatted(filled(32, 4_096)), TRACE);
    var traced = take();
    var headers = traced.json().get("headers");
    assertEquals(34, headers.size());
    wire.ack(traced, "completed");

    var passedOn = items.replace('\'', '"').formatted(headers);
    assertEquals(201, wire.post("push", passedOn).status());
    assertEquals(headers, take().json().get("headers"));
  }

  /** So many headers, padded to so many bytes of JSON. */
  private static String filled(int count, int bytes) {
    var rest = IntStream.range(1, count).mapToObj(",'h%d':''"::formatted).collect(joining());
    var json = "{'h0':'%s'" + rest + "}";
    return json.formatted("x".repeat(Math.max(0, bytes - json.formatted("").length())));
  }
}
