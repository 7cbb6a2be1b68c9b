package dev.queencell.broker.features.kv;

import static dev.queencell.broker.StateFixture.each;
import static dev.queencell.broker.StateFixture.error;
import static dev.queencell.broker.StateFixture.fields;
import static dev.queencell.broker.StateFixture.put;
import static dev.queencell.broker.StateFixture.schedule;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.Repeat;
import dev.queencell.broker.RawConnection;
import dev.queencell.broker.StateCase;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests the key-value API over HTTP, alone and within transactions. */
@Timeout(180)
class KvIT extends StateCase {

  private final ApiClient client = cell.tenant();
  private final ApiClient wire = cell.api.as(client.tenant());

  private JsonNode kv(String... operations) {
    return client.postOk("kv", "{'operations':[" + String.join(",", operations) + "]}");
  }

  private JsonNode one(String operation) {
    return kv(operation).get("results").get(0);
  }

  private String write(String operation) {
    return fields(one(operation), "applied", "value", "reason");
  }

  private static String incr(String more) {
    return "{'op':'incr','ns':'n','key':'k','ttlSeconds':600," + more + "}";
  }

  @Test
  void aValueComesBackByteForByteAndIsStoredSealed() {
    var value = "{\"secret\": 12345678901234567890.10,\"é\":\"\\u0000 😀\"}";
    var version =
        client
            .send("PUT", "kv/n/a/b%2Fc+%252B", "{'forever':true,'value':" + value + "}")
            .json()
            .get("version");
    cell.reload();
    var read = client.send("GET", "kv/n/a%2Fb/c%2B%252B", "");
    assertTrue(read.body().contains(value), read.body());
    assertEquals("true a/b/c+%2B null", fields(read.json(), "found", "key", "expiresAt"));
    assertEquals("\"" + version + "\"", read.header("ETag"));
    assertEquals(1, cell.rows(client, "position('secret' IN value) = 0"));
    assertEquals("false", fields(client.getOk("kv/n/k"), "found", "value"));
    one(put("k", "null", ""));
    assertEquals("true null", fields(client.getOk("kv/n/k"), "found", "value"));
  }

  @Test
  void callsStayOnTheLinkUnlessTheirKeyHasEscapesOrTheyAreRetried() throws IOException {
    try (var link = RawConnection.link(cell.api.port())) {
      var put = send(link, "PUT kv/n/a:b/c", "{'value':1,'forever':true,'tll':1}").response();
      assertEquals("a:b/c [\"tll\"]", shown(put, "key", "ignoredFields"));
      var read = send(link, "GET kv/n/a:b/c", "").response();
      assertEquals("ETag: \"" + shown(put, "version") + "\"\r\n", read.fields());
      assertEquals(client.send("GET", "kv/n/a%3Ab/c", "").body(), read.body());
      assertEquals(
          "kv_bad_request",
          shown(send(link, "DELETE kv/n/a:b/c", "{'expct':1}").response(), "code"));
      assertEquals("true", shown(send(link, "DELETE kv/n/a:b/c", "").response(), "applied"));
      assertEquals(200, send(link, "POST locks", "[{'op':'get','name':'l'}]").response().status());

      var once = "{'operations':[],'kv':[" + put("k", "1", ",'expect':0,'required':true") + "]}";
      assertEquals("true", shown(send(link, "POST transaction", once).response(), "success"));
      assertEquals(
          "kv_precondition", shown(send(link, "POST transaction", once).response(), "reason"));

      assertEquals(RawConnection.HANDED_BACK, send(link, "GET kv/n/a%2Fb", "").response().status());
      var retry = OwnerForward.LEASE_HEADER + ": " + UUID.randomUUID() + Repeat.AGAIN + "\r\n";
      assertEquals(
          RawConnection.HANDED_BACK,
          link.send("POST /api/v1/transaction", retry, "{}").response().status());
    }
  }

  @Test
  void callsThatWaitForHeapBlockNoSelectorAndReleaseTheirShares() throws IOException {
    var many = "[{'op':'getMany','ns':'n','keys':['k']}]";
    var bodies =
        Map.of(
            "kv",
            many,
            "transaction",
            "{'operations':[],'kv':" + many + "}",
            "locks",
            "[{'op':'get','name':'l'}]");
    var responses = cell.engine.shares().responses;
    for (var call : bodies.entrySet()) {
      try (var link = RawConnection.link(cell.api.port())) {
        try (var all = responses.open(client.tenant())) {
          all.resize(responses.budgetBytes());
          send(link, "POST " + call.getKey(), call.getValue());
          Await.until("the call waits for heap", () -> responses.waiting() == 1);
          assertEquals(
              "false", shown(send(link.nextNumber(), "GET kv/n/k", "").response(), "found"));
        }
        assertEquals(200, link.response().status());
      }
      Await.until("the share is released", () -> responses.use().used() == 0);
    }
  }

  private RawConnection send(RawConnection link, String call, String body) throws IOException {
    var tenant = "x-queen-tenant: " + client.tenant() + "\r\n";
    return link.send(call.replace(" ", " /api/v1/"), tenant, body.replace('\'', '"'));
  }

  private static String shown(RawConnection.Response response, String... names) {
    return fields(Json.mapper().readTree(response.body()), names);
  }

  @Test
  void aLostWriteReportsWhyAndVersionsOnlyRise() {
    assertEquals("false null absent", write(put("k", "1", ",'expect':5")));
    long first = one(put("k", "1", ",'op':'putIfAbsent'")).get("version").longValue();
    assertEquals("false 1 exists", write(put("k", "2", ",'expect':0")));
    assertEquals("true 1", write("{'op':'check','ns':'n','key':'k','expect':" + first + "}"));
    assertEquals("true 2", write(put("k", "2", ",'expect':" + first)));
    assertEquals(
        "false 2 version", write("{'op':'delete','ns':'n','key':'k','expect':" + first + "}"));
    long second = client.delete("kv/n/k").ok().get("version").longValue();
    assertEquals("false absent", fields(client.delete("kv/n/k").ok(), "applied", "reason"));
    cell.reload();
    assertTrue(first < second && second < one(put("k", "3", "")).get("version").longValue());
  }

  @Test
  void anExpiredKeyLosesToExpectZeroAndIsPruned() {
    var briefly = ",'forever':false,'ttlSeconds':1";
    kv(put("k", "1", briefly), put("pruned", "1", briefly));
    Await.until("the key has expired", () -> !client.getOk("kv/n/k").get("found").booleanValue());
    assertEquals("true 2", write(put("k", "2", ",'expect':0")));
    assertEquals(
        "k", each(client.postOk("resources/kv/list", "{'namespace':'n'}").get("rows"), "key"));
    cell.reload();
    Await.until("the expired row is gone", () -> cell.rows(client, "true") == 1);
    assertEquals("2", fields(client.getOk("kv/n/k"), "value"));
    assertEquals("1", each(client.getOk("resources/kv/namespaces").get("namespaces"), "keys"));
  }

  @Test
  void aCounterKeepsItsBoundsAndItsFirstExpiry() {
    assertEquals("false 0 limit", write(incr("'delta':5,'max':4")));
    assertEquals("true 0.1", write(incr("'delta':0.1")));
    var expiry = fields(client.getOk("kv/n/k"), "expiresAt");
    assertEquals("true 0.3", write(incr("'delta':0.2")));
    assertEquals("true 100", write(incr("'delta':99.7,'max':100")));
    assertEquals("false 100 limit", write(incr("'delta':-101,'min':0")));
    assertEquals(expiry, fields(client.getOk("kv/n/k"), "expiresAt"));
    one(put("k", "'7'", ""));
    assertEquals("false 7 type", write(incr("'delta':1")));
  }

  @Test
  void aCommitInDoubtCountsOnceWhetherItHappenedOrNot() {
    cell.lostSession.afterCommit.set(true);
    assertEquals("true 1", write(incr("'delta':1")));
    cell.lostSession.beforeSend.set(true);
    assertEquals("true 2", write(incr("'delta':1")));
    assertEquals("2", fields(client.getOk("kv/n/k"), "value"));
    assertFalse(cell.lostSession.afterCommit.get() || cell.lostSession.beforeSend.get());
  }

  @Test
  void rangesGoByBytesAndTakeAPrefixLiterally() {
    kv(
        Stream.of("a%é", "a%b", "a%B", "ab", "a%😀")
            .map(key -> put(key, "1", ""))
            .toArray(String[]::new));
    var prefix = "{'op':'getPrefix','ns':'n','prefix':'a%','limit':2";
    var first = one(prefix + ",'keysOnly':true}");
    assertEquals("a%B a%b", each(first.get("rows"), "key"));
    assertEquals("- -", each(first.get("rows"), "value"));
    assertEquals("true a%b", fields(first, "truncated", "nextAfter"));
    var second = one(prefix + ",'after':'a%b'}");
    assertEquals("a%é a%😀", each(second.get("rows"), "key"));
    assertEquals("false null", fields(second, "truncated", "nextAfter"));
    var many = one("{'op':'getMany','ns':'n','keys':['k','ab']}");
    assertEquals("ab [\"k\"]", each(many.get("rows"), "key") + " " + many.get("missing"));
  }

  @Test
  void aResponseEndsAtItsBudgetAndCallsNoCutKeyMissing() {
    var keys = IntStream.range(100, 180).mapToObj(i -> "k" + i).toList();
    kv(
        keys.stream()
            .map(key -> put(key, "'" + "x".repeat(65_534) + "'", ""))
            .toArray(String[]::new));
    var many = one("{'op':'getMany','ns':'n','keys':['" + String.join("','", keys) + "']}");
    assertEquals("true []", fields(many, "truncated", "missing"));
    assertFalse(many.get("rows").isEmpty());
    assertEquals("true", fields(one("{'op':'getPrefix','ns':'n','prefix':'k'}"), "truncated"));
    var deletes = keys.stream().map(key -> put(key, "1", ",'op':'delete'")).toList();
    assertEquals("413 payload_too_large", error(client.send("POST", "kv", deletes.toString())));
    var riding =
        client
            .postOk(
                "transaction",
                "{'operations':[],'kv':[{'op':'getMany','ns':'n','keys':['k','"
                    + String.join("','", keys)
                    + "']}]}")
            .at("/results/0");
    assertEquals("true [\"k\"]", fields(riding, "truncated", "missing"));
    assertEquals("k100", fields(riding.at("/rows/0"), "key"));
    assertEquals(
        "413 payload_too_large",
        error(client.send("POST", "kv", "[" + put("k", "'" + "x".repeat(65_535) + "'", "") + "]")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'forever':false | kv_expiry_not_specified", "'ttlSeconds':5 | kv_expiry_not_specified",
            "'forever':null,'ttlSeconds':0 | kv_bad_ttl", "'expect':null | kv_bad_expect",
            "'expect':1.5 | kv_bad_expect",
        "'op':'incr','delta':1,'expect':1 | kv_bad_expect",
            "'op':'incr','delta':1e999999999 | kv_bad_request", "'op':'set' | kv_unknown_op",
            "'op':'getPrefix' | kv_prefix_required", "'tenant':'x' | kv_tenant_not_an_input",
        "'ns':'Upper' | kv_bad_request", "'key':'' | kv_bad_request",
            "'key':'\\u0000' | kv_bad_request", "'key':'first' | kv_bad_request",
            "broken | kv_bad_request"
      })
  void aWrongOperationRefusesTheWholeCall(String wrong, String code) {
    assertEquals(
        "400 " + code,
        error(
            client.send(
                "POST",
                "kv",
                "[" + put("first", "1", "") + "," + put("k", "1", "," + wrong) + "]")));
    assertEquals(0, cell.rows(client, "true"));
  }

  @Test
  void aPathRouteTakesNeitherQueryNorAddress() {
    assertEquals("400 kv_no_query_string", error(client.send("GET", "kv/n/k?prefix=a", "")));
    assertEquals("400 kv_bad_request", error(client.send("PUT", "kv/n/k", put("other", "1", ""))));
  }

  private JsonNode handle(Message message) {
    return client.postOk(
        "transaction",
        """
        {'operations':[{'type':'ack','transactionId':'%s','partitionId':'%s','leaseId':'%s'},
                       {'type':'push','queue':'out','payload':'done'}],
         'kv':[%s,%s],'timers':[%s]}
        """
            .formatted(
                message.transactionId(),
                message.partitionId(),
                message.leaseId(),
                incr("'delta':1"),
                put("marker", "true", ",'expect':0,'required':true"),
                schedule(message.text(), 600_000, "x")));
  }

  @Test
  void ridersShareTheCommitOfTheirTransactionAndALostRequiredUndoesTheAck() {
    wire.push("in", "p", "a", "b");
    var results = handle(wire.pop("in", "batch=1").getFirst()).get("results");
    assertEquals("ack push kv kv timer", each(results, "type"));
    assertEquals("0 1 2 3 4", each(results, "index"));
    assertEquals("- - 0 1 0", each(results, "opIndex"));
    assertEquals(
        3,
        cell.rows(
            client,
            "xmin IN (SELECT xmin FROM queen.cursors) AND xmin IN (SELECT xmin FROM queen.segments)"));

    var second = wire.pop("in", "batch=1").getFirst();
    assertEquals(
        "false kv_precondition kv_precondition_failed 3 exists true []",
        fields(
            handle(second),
            "success",
            "reason",
            "error",
            "failedIndex",
            "kvReason",
            "value",
            "results"));
    cell.reload();
    wire.ack(second, "retry");
    client.delete("kv/n/marker").ok();
    assertEquals("ack_rejected", fields(handle(second), "reason"));
    assertEquals(List.of("b"), Message.texts(wire.pop("in", "wait=true")));
    assertEquals(1, wire.pop("out", "batch=9").size());
    assertEquals("1", fields(client.getOk("kv/n/k"), "value"));
    assertEquals("a", each(client.getOk("timers/q").get("rows"), "timerKey"));
  }

  @Test
  void aPauseRefusesCallsForNowAndTransactionsForGood() {
    var riding = "{'operations':[],'kv':[" + put("k", "1", "") + "]";
    assertEquals(
        "false true",
        fields(
            client.postOk("system/kv-timers", "{'kv':false}"), "kvEnabled", "timersFireEnabled"));
    var paused = client.send("GET", "kv/n/k", "");
    var transaction = client.post("transaction", riding + "}").refusal();
    client.postOk("system/kv-timers", "{'kv':true}");
    assertEquals("503 kv_disabled 1", error(paused) + " " + paused.header("Retry-After"));
    assertEquals("403 kv_disabled", transaction);
    assertEquals("400", client.post("system/kv-timers", "{}").refusal());
    assertEquals(
        "403 timer_horizon_exceeded",
        client
            .post("transaction", riding + ",'timers':[" + schedule("t", 7_776_000_001L, "x") + "]}")
            .refusal());
    assertEquals(
        "400 kv_get_prefix_not_allowed_in_transaction",
        client.post("transaction", riding.replace("put", "getPrefix") + "}").refusal());
    assertEquals(0, cell.rows(client, "true"));
    assertEquals(
        "true", each(client.postOk("transaction", riding + "}").get("results"), "applied"));
  }

  @Test
  void aRowThatPostgresRefusesFailsItsCallAndNoLaterOne() throws SQLException {
    DATABASE.execute("ALTER TABLE queen.entries ADD CHECK (key <> 'poison')");
    var refused = client.send("POST", "kv", "[" + put("poison", "1", "") + "]");
    assertEquals(
        "503 kv_unavailable no", error(refused) + " " + refused.header(HttpProblem.DONE_HEADER));
    assertEquals("true 1", write(put("k", "1", "")));
  }

  @Test
  void aTenantsEntriesAreCountedAndGoWithIt() {
    for (var space : List.of("a", "b")) {
      kv(
          IntStream.range(0, 200)
              .mapToObj(i -> put("k" + i, "1", ",'ns':'" + space + "'"))
              .toArray(String[]::new));
    }
    client.postOk("timers", "[" + schedule("t", 600_000, "x") + "]");
    long bytes = client.getOk("resources/queues").get("stateBytes").longValue();
    cell.reload();
    assertTrue(bytes > 0);
    assertEquals(bytes, client.getOk("resources/queues").get("stateBytes").longValue());
    assertEquals("401 true", fields(client.delete("system/state").ok(), "deleted", "complete"));
    assertEquals(0, cell.rows(client, "true"));
  }
}
