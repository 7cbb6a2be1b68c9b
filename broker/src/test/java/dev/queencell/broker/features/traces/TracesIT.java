package dev.queencell.broker.features.traces;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.SharedEngine;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SharedService;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/** Tests the HTTP API for message traces on PostgreSQL. A second tenant uses the same names. */
@Timeout(120)
class TracesIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private static final String TRACES = "/api/v1/traces";

  private static ApiFixture withoutTenants;

  private final ApiFixture api = BROKER.get().api();
  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();

  @BeforeAll
  static void open() {
    withoutTenants = new ApiFixture(BROKER.get().engine(), false);
  }

  @AfterAll
  static void close() {
    withoutTenants.close();
  }

  @Test
  void tracesOfAMessageComeBackOldestFirstWithTheirDataAsWritten() {
    var partitionId = partition(client, "q", "t1");
    var neighbours = partition(neighbour, "q", "t1");
    record(neighbour, body("t1", neighbours, "\"the neighbour's\"").put("traceNames", "order"));
    var first =
        record(client, body("t1", partitionId, "{\"n\":1.50,\"big\":12345678901234567890}"));
    record(
        client,
        body("t1", partitionId, "\"second\"")
            .put("consumerGroup", "g")
            .put("eventType", "warning")
            .put("traceNames", "order"));
    var response = client.get(TRACES + "/" + partitionId + "/t1");
    assertEquals(200, response.status());
    var traces = response.json().get("traces");
    assertEquals(2, traces.size());
    assertEquals(first, traces.get(0).get("id").stringValue());
    assertTrue(response.body().contains("\"data\":{\"n\":1.50,\"big\":12345678901234567890}"));
    assertEquals("__QUEUE_MODE__", traces.get(0).get("consumer_group").stringValue());
    assertEquals("info", traces.get(0).get("event_type").stringValue());
    assertEquals("seg-rust", traces.get(0).get("worker_id").stringValue());
    assertEquals("[]", traces.get(0).get("trace_names").toString());
    assertEquals("g", traces.get(1).get("consumer_group").stringValue());
    assertEquals("warning", traces.get(1).get("event_type").stringValue());
    assertEquals("[\"order\"]", traces.get(1).get("trace_names").toString());
    assertEquals("{\"traces\":[]}", neighbour.get(TRACES + "/" + partitionId + "/t1").body());
    assertEquals("{\"traces\":[]}", client.get(TRACES + "/" + partitionId + "/t2").body());
    assertEquals("{\"traces\":[]}", client.get(TRACES + "/nonsense/t1").body());
  }

  @Test
  void namesCountTheirTracesAndMessagesAndStaticRoutesWin() {
    for (var who : List.of(client, neighbour)) {
      var partitionId = partition(who, "q", "t1", "t2");
      for (var id : List.of("t1", "t1", "t2")) {
        var body = body(id, partitionId, "1");
        body.putArray("traceNames").add("by-name").add("names").add("names");
        record(who, body);
      }
    }
    var names = client.get(TRACES + "/names?limit=1").json();
    assertEquals(2, names.get("total").intValue());
    assertEquals(1, names.get("trace_names").size());
    assertEquals(1, names.get("pagination").get("limit").intValue());
    var name = names.get("trace_names").get(0);
    assertEquals("by-name", name.get("trace_name").stringValue());
    assertEquals(3, name.get("trace_count").intValue());
    assertEquals(2, name.get("message_count").intValue());
    assertTrue(name.get("last_seen").stringValue().endsWith("Z"));
    assertEquals(2, client.get(TRACES + "/names?limit=1&offset=7").json().get("total").intValue());
    var page = client.get(TRACES + "/by-name/names?limit=2&offset=1").json();
    assertEquals(3, page.get("total").intValue());
    assertEquals(2, page.get("traces").size());
    var trace = page.get("traces").get(0);
    assertEquals("t1", trace.get("transaction_id").stringValue());
    assertEquals("q", trace.get("queue_name").stringValue());
    assertEquals("p", trace.get("partition_name").stringValue());
    assertTrue(trace.get("message_payload").isNull());
    var unknown = client.get(TRACES + "/by-name/nobody").json();
    assertEquals(0, unknown.get("total").intValue());
    assertEquals(0, unknown.get("traces").size());
  }

  @Test
  void manyNamesArePagedByTheirLastUseWithoutBeingCounted() {
    var partitionId = partition(client, "q", "t1");
    var newestFirst = new ArrayList<String>();
    for (int trace = 0; trace < 35; trace++) {
      var body = body("t1", partitionId, "1");
      var names = body.putArray("traceNames").add("always");
      for (int i = 0; i < 30; i++) {
        newestFirst.add(i, "item" + (100 + i) + trace);
        names.add(newestFirst.get(i));
      }
      record(client, body);
    }
    newestFirst.addFirst("always");
    // These fill the newest rows, so that the first round of the search finds too few names.
    for (int trace = 0; trace < 5; trace++) {
      record(client, body("t1", partitionId, "1").put("traceNames", "always"));
    }
    record(neighbour, body("t1", partition(neighbour, "q", "t1"), "1").put("traceNames", "theirs"));

    var first = client.get(TRACES + "/names?limit=3").json();
    assertEquals(newestFirst.subList(0, 3), first.findValuesAsString("trace_name"));
    assertEquals(40, first.at("/trace_names/0/trace_count").intValue());
    assertEquals(TraceNames.NAMES_COUNTED, first.get("total").intValue());
    var listed = new ArrayList<String>();
    for (int total = 1; listed.size() < total; ) {
      var page = client.get(TRACES + "/names?limit=500&offset=" + listed.size()).json();
      listed.addAll(page.findValuesAsString("trace_name"));
      total = page.get("total").intValue();
    }
    assertEquals(newestFirst, listed);
  }

  @Test
  void aDeletedQueueLeavesItsTracesToWhoeverKnowsTheMessage() {
    var partitionId = partition(client, "q", "t1");
    record(client, body("t1", partitionId, "1").put("traceNames", "order"));
    client.delete("resources/queues/q");
    assertEquals(0, client.get(TRACES + "/names").json().get("total").intValue());
    assertEquals(0, client.get(TRACES + "/by-name/order").json().get("total").intValue());
    assertEquals(1, client.get(TRACES + "/" + partitionId + "/t1").json().get("traces").size());
  }

  @Test
  void aForeignPartitionIsAMissingMessage() {
    var foreign = partition(neighbour, "q", "t1");
    for (var id : List.of(foreign, UUID.randomUUID().toString(), "nonsense")) {
      var response = client.post(TRACES, body("t1", id, "1"));
      assertEquals(404, response.status());
      assertEquals("{\"success\":false,\"error\":\"Message not found\"}", response.body());
    }
  }

  @Test
  void withoutTenantsEveryPartitionIsOwnedAndNonsenseIsAFault() {
    var partitionId = UUID.randomUUID().toString();
    var body = body("t1", partitionId, "1").put("traceNames", "loose");
    assertEquals(201, withoutTenants.post(TRACES, body.toString()).status());
    var found = withoutTenants.get(TRACES + "/" + partitionId + "/t1").json();
    assertEquals(1, found.get("traces").size());
    var named = withoutTenants.get(TRACES + "/by-name/loose").json().get("traces").get(0);
    assertTrue(named.get("queue_name").isNull());
    var bad = withoutTenants.post(TRACES, body("t1", "nonsense", "1").toString());
    assertEquals(500, bad.status());
    assertTrue(bad.json().get("error").stringValue().startsWith("trace failed: "), bad.body());
  }

  @Test
  void whatIsMissingOrTooLargeIsRefused() {
    var partitionId = partition(client, "q", "t1");
    refused(Json.object().put("partitionId", partitionId).put("data", 1), "transactionId and");
    refused(Json.object().put("transactionId", "t1").put("data", 1), "partitionId are required");
    refused(body("t1", partitionId, "null"), "data is required");
    refused(body("t1", partitionId, "1").put("consumerGroup", "x".repeat(256)), "consumerGroup");
    refused(
        body("t1", partitionId, '"' + "x".repeat(TraceRoutes.DATA_BYTES_MAX) + '"'),
        "data is 262146");
    var many = new ArrayList<String>();
    for (int i = 0; i <= TraceRoutes.NAMES_MAX; i++) {
      many.add("n" + i);
    }
    var body = body("t1", partitionId, "1");
    body.set("traceNames", Json.mapper().valueToTree(many));
    refused(body, "traceNames holds more than 32 names");
    assertEquals(400, client.get(TRACES + "/names?limit=-1").status());
    assertEquals(400, client.get(TRACES + "/names?offset=100001").status());
  }

  private void refused(ObjectNode body, String text) {
    var response = client.post(TRACES, body);
    assertEquals(400, response.status(), response.body());
    assertTrue(response.json().get("error").stringValue().contains(text), response.body());
  }

  /** Pushes messages and returns the id of their partition. */
  private static String partition(ApiClient who, String queue, String... ids) {
    who.push(queue, "p", ids);
    return who.pop(queue, "batch=10&autoAck=true").getFirst().partitionId();
  }

  private static ObjectNode body(String transactionId, String partitionId, String data) {
    var body = Json.object().put("transactionId", transactionId).put("partitionId", partitionId);
    JsonNode parsed = Json.mapper().readTree(data);
    return data.startsWith("{")
        ? body.set("data", Json.mapper().getNodeFactory().rawValueNode(raw(data)))
        : body.set("data", parsed);
  }

  private static RawValue raw(String json) {
    return new RawValue(json);
  }

  private static String record(ApiClient who, ObjectNode body) {
    var response = who.post(TRACES, body);
    assertEquals(201, response.status(), response.body());
    assertTrue(response.json().get("success").booleanValue());
    return response.json().get("traceId").stringValue();
  }
}
