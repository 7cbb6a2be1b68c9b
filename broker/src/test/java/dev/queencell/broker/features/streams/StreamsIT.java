package dev.queencell.broker.features.streams;

import static dev.queencell.broker.StateFixture.each;
import static dev.queencell.broker.StateFixture.error;
import static dev.queencell.broker.StateFixture.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.StateCase;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Message;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests the HTTP API for stream processing: queries, their state and their processing cycles. */
@Timeout(180)
class StreamsIT extends StateCase {

  private final ApiClient client = cell.tenant();
  private final ApiClient wire = cell.api.as(client.tenant());

  private String queryId;
  private Message first;

  @BeforeEach
  void leaseThree() {
    wire.configure("in", "{\"encryptionEnabled\":true,\"retryLimit\":0}");
    wire.push("in", "p", "a", "b", "c");
    first = wire.pop("in", "batch=3").getFirst();
    queryId = fields(register("'config_hash':'1'").json(), "query_id");
  }

  @Test
  void aQueueWithALeaseForEachMessageRefusesCycles() {
    wire.configure("jobs", "{\"delivery\":\"ordered\"}");
    wire.push("jobs", "p", "a");
    first = wire.pop("jobs", "").getFirst();

    var response =
        client.send("POST", "/streams/v1/cycle", body("'state_ops':[" + upsert("k", "1") + "]"));

    assertEquals(400, response.status());
    assertTrue(
        response.body().contains("a stream's cycle can't be combined with delivery"),
        response.body());
    assertEquals(0, state("").size());
  }

  @Test
  void aStreamReadsBesideAWorkerButNotInItsGroup() {
    var job = wire.pop("in", "consumerGroup=workers&subscriptionMode=all&defaultDelivery=jobs");
    var ack =
        "'consumer_group':'workers','ack':{'leaseId':'%s'}".formatted(job.getFirst().leaseId());

    assertEquals(400, client.send("POST", "/streams/v1/cycle", body(ack)).status());
    assertEquals("true", fields(step("abc", "'count':3", true), "success"));
  }

  private ApiResponse register(String more) {
    return client.send(
        "POST", "/streams/v1/queries", "{'name':'sum','source_queue':'in'," + more + "}");
  }

  private String body(String more) {
    return "{'query_id':'%s','partition_id':'%s',%s}".formatted(queryId, first.partitionId(), more);
  }

  private JsonNode cycle(String more) {
    return client.postOk("/streams/v1/cycle", body(more));
  }

  private JsonNode state(String more) {
    return client.postOk("/streams/v1/state/get", body("'keys':[]" + more)).get("rows");
  }

  private static String upsert(String key, String value) {
    return "{'type':'upsert','key':'%s','value':%s}".formatted(key, value);
  }

  /** A cycle that keeps a text as its state and pushes it. */
  private JsonNode step(String text, String ack, boolean release) {
    return cycle(
        "'state_ops':[%s],'push_items':[{'queue':'out','data':'%s'},{'queue':''}],'ack':{'leaseId':'%s',%s},'release_lease':%b"
            .formatted(upsert("k", "'" + text + "'"), text, first.leaseId(), ack, release));
  }

  @Test
  void aCycleHappensOnceAlsoWhenItIsSentAgainAfterAReload() {
    var two = "'transactionId':'b','count':2";
    assertEquals(
        "2 false", fields(step("ab", two, false).get("ack_result"), "count", "lease_released"));
    assertEquals("false", fields(step("again", two, false), "success"));
    cell.reload();
    assertEquals("false", fields(step("again", two, false), "success"));
    var rest = step("secret", "'count':9", true);
    assertEquals("1 true", fields(rest.get("ack_result"), "count", "lease_released"));
    assertEquals(
        "out Default queued 1",
        fields(rest.get("push_results").get(0), "queue", "partition", "status", "baseOffset"));
    assertEquals(
        "false invalid or expired lease",
        fields(step("again", "'count':9", true), "success", "error"));
    assertEquals("secret", each(state(""), "value"));
    assertEquals(0, cell.rows(client, "position('secret' IN value) > 0"));
    assertEquals(List.of("ab", "secret"), Message.texts(wire.pop("out", "batch=9")));
    assertEquals(List.of(), wire.pop("in", ""));
  }

  private ApiResponse claim(String more) {
    return client.send(
        "POST", "/streams/v1/claim", "{'query_id':'%s',%s}".formatted(queryId, more));
  }

  private JsonNode listing(String more) {
    return client.postOk(
        "/streams/v1/state/partitions", "{'query_id':'%s'%s}".formatted(queryId, more));
  }

  @Test
  void aClaimRepeatsTheIdsThatWereSentAndTellsTheTimeOfMessages() {
    step("abc", "'count':3", true);
    var id = first.partitionId().toUpperCase(Locale.ROOT);

    var claim = claim("'partition_ids':['%s','%s'],'lease_seconds':9999".formatted(id, id)).ok();

    var rows = claim.get("partitions");
    assertEquals("600", fields(claim, "lease_seconds"));
    assertEquals(id + " p claimed", fields(rows.get(0), "partition_id", "partition", "status"));
    assertEquals("busy null", fields(rows.get(1), "status", "lease_expires_at"));
    var before = Instant.parse(each(state(""), "updated_at"));
    var release =
        "'ack':{'transactionId':'','leaseId':%s,'status':'completed','count':0}"
            .formatted(claim.get("lease_id"));
    var released = cycle("'state_ops':[%s],%s".formatted(upsert("k", "1"), release));
    assertEquals("0 true", fields(released.get("ack_result"), "count", "lease_released"));
    var now = Instant.ofEpochMilli(claim.get("now_ms").asLong());
    var after = Instant.parse(each(state(""), "updated_at"));
    assertTrue(!now.isBefore(before) && !now.isAfter(after), before + " " + now + " " + after);
  }

  @Test
  void aMalformedClaimOrOneInAnotherModeGets400() {
    var one = "'%s'".formatted(first.partitionId());
    wire.pop("in", "consumerGroup=workers&subscriptionMode=all&defaultDelivery=jobs");

    for (var ids : List.of("", "'p'", "7", String.join(",", Collections.nCopies(1_001, one)))) {
      assertEquals(400, claim("'partition_ids':[%s]".formatted(ids)).status());
    }
    assertEquals(
        400, claim("'consumer_group':'workers','partition_ids':[%s]".formatted(one)).status());
  }

  @Test
  void anotherTenantsQueryIsUnknownButItsRoutesAreNot() {
    var body = "{'query_id':'%s','partition_ids':['%s']}".formatted(queryId, first.partitionId());
    var other = cell.tenant();
    assertEquals("404", other.post("/streams/v1/claim", body).refusal());
    assertEquals("404", other.post("/streams/v1/state/partitions", body).refusal());
  }

  @Test
  void theListingHasThePartitionsWithStateOfItsQueryInPages() {
    var own = queryId;
    var theirs = "{'name':'other','source_queue':'in','config_hash':'1'}";
    queryId = fields(client.postOk("/streams/v1/queries", theirs), "query_id");
    cycle("'state_ops':[%s]".formatted(upsert("k", "1")));
    queryId = own;
    assertEquals("[] null", listing("").get("partitions") + " " + fields(listing(""), "next"));
    var expected = Stream.of("q", "r", "s").map(name -> withState(name, 2)).sorted().toList();

    var page = listing(",'limit':2");
    var rest = listing(",'limit':1,'after':" + page.get("next"));

    var ids = Stream.of(page, rest).flatMap(one -> one.findValuesAsString("partition_id").stream());
    assertEquals(expected, ids.sorted().toList());
    assertEquals("null", fields(rest, "next"));
    assertEquals("in in", each(page.get("partitions"), "queue"));
    assertEquals(0, listing(",'untouched_for_ms':3600000").get("partitions").size());
    Await.until(
        "the state is old enough",
        () -> listing(",'untouched_for_ms':1").get("partitions").size() == 3);
    client.delete("resources/queues/in").ok();
    assertEquals(0, listing("").get("partitions").size());
  }

  @Test
  @Breadth
  void aPageOfTheListingEndsAfterManyRowsAlsoIfItIsEmpty() {
    var expected = List.of(withState("q", 50_000), withState("r", 50_000));

    var page = listing("");
    var rest = listing(",'after':" + page.get("next"));

    assertEquals(1, page.get("partitions").size());
    assertEquals(1, rest.get("partitions").size());
    assertTrue(expected.containsAll(rest.findValuesAsString("partition_id")));
    var empty = listing(",'untouched_for_ms':3600000");
    assertEquals(0, empty.get("partitions").size());
    assertEquals(page.get("next"), empty.get("next"));
  }

  /** Creates a partition with so many keys of state, and returns its id. */
  private String withState(String partition, int keys) {
    wire.push("in", partition, "event");
    first = wire.pop("in", "").getFirst();
    var upserts = IntStream.range(0, keys).mapToObj(i -> upsert("k" + i, "1"));
    upserts
        .gather(Gatherers.windowFixed(10_000))
        .forEach(some -> cycle("'state_ops':[%s]".formatted(String.join(",", some))));
    return first.partitionId();
  }

  @Test
  void aFailedBatchComesAgainAndCostsNoRetry() {
    assertEquals(
        "0 true",
        fields(
            step("x", "'status':'failed','count':3", true).get("ack_result"),
            "count",
            "lease_released"));
    assertEquals(List.of("a", "b", "c"), Message.texts(wire.pop("in", "batch=9")));
  }

  @Test
  void aPausedSinkUndoesTheCycle() {
    wire.configure("out", "{\"paused\":{\"pushes\":true}}");
    assertEquals("false", fields(step("x", "'count':3", true), "success"));
    assertEquals(0, state("").size());
  }

  @Test
  void outputWithAKnownTransactionIdIsLeftOut() {
    var push = "'push_items':[{'queue':'out','payload':'x','transactionId':'t'}]";
    cycle(push);
    cell.reload();
    assertEquals("duplicate", each(cycle(push).get("push_results"), "status"));
    assertEquals(1, wire.pop("out", "batch=9").size());
  }

  @Test
  void stateIsChangedInOrderAndReadByAllConditionsTogether() {
    cycle(
        "'state_ops':[%s,%s,%s,%s,%s,{'type':'delete','key':'gone'}]"
            .formatted(
                upsert("w1", "{'windowEnd':1000}"),
                upsert("w2", "{'windowEnd':1000.5}"),
                upsert("w3", "{'windowEnd':'1'}"),
                upsert("x", "{'windowEnd':0}"),
                upsert("gone", "1")));
    assertEquals(
        "false",
        fields(cycle("'state_ops':[{'type':'delete','key':'x'},{'type':'add'}]"), "success"));
    assertEquals("w1 w2 w3 x", each(state(""), "key"));
    assertEquals("w1", each(state(",'key_prefix':'w','ripe_at_or_before':1000"), "key"));
    assertEquals("w2 x", each(state(",'keys':['x','none','w2']"), "key"));
  }

  @Test
  void anotherHashNeedsAResetWhichRemovesAllState() {
    cycle(
        IntStream.range(0, 600)
            .mapToObj(i -> upsert("k" + i, "1"))
            .collect(Collectors.joining(",", "'state_ops':[", "]")));
    assertEquals(
        "false false", fields(register("'config_hash':'1','reset':true").json(), "fresh", "reset"));
    assertTrue(error(register("'config_hash':'2'")).startsWith("409 config_hash mismatch"));
    assertEquals(400, register("'reset':true").status());
    assertEquals(600, state("").size());
    assertEquals(
        queryId + " true",
        fields(register("'config_hash':'2','reset':true").json(), "query_id", "reset"));
    assertEquals(0, state("").size());
    assertEquals("2", each(client.getOk("resources/streams").get("queries"), "config_hash"));
  }

  @Test
  void stateGoesWithItsQuery() {
    step("x", "'count':1", false);
    assertEquals("true", fields(client.delete("/streams/v1/queries/sum").ok(), "deleted"));
    assertEquals("false", fields(step("x", "'count':1", false), "success"));
    assertEquals(0, cell.rows(client, "true"));
  }

  @Test
  void stateGoesWithItsQueue() {
    assertEquals("true", fields(step("x", "'count':1", true), "success"));
    client.delete("resources/queues/in").ok();
    Await.until("the state is gone", () -> cell.rows(client, "kind = 'stream'") == 0);
  }

  @Test
  void anotherTenantReachesNeitherStateNorLease() {
    var other = cell.tenant();
    var theirs =
        other.postOk("/streams/v1/queries", "{'name':'sum','source_queue':'in','config_hash':'9'}");
    var stolen =
        body(
            "'query_id':%s,'ack':{'leaseId':'%s'}"
                .formatted(theirs.get("query_id"), first.leaseId()));
    assertEquals("true", fields(theirs, "fresh"));
    assertEquals("404", other.post("/streams/v1/state/get", body("'keys':[]")).refusal());
    assertEquals(
        "false null", fields(other.postOk("/streams/v1/cycle", stolen), "success", "queueName"));
    assertEquals("3", fields(step("x", "'count':3", true).get("ack_result"), "count"));
  }

  @Test
  void aDeleteWithAnUnknownFieldIsRefusedAndDeletesNothing() {
    cycle("'state_ops':[%s]".formatted(upsert("k", "1")));
    var delete = "'state_ops':[{'type':'delete','key':'k',%s}]";
    assertEquals(
        400,
        client.send("POST", "/streams/v1/cycle", body(delete.formatted("'expect':2"))).status());
    assertEquals(1, state("").size());
    cycle(delete.formatted("'value':{}"));
    assertEquals(0, state("").size());
  }

  @Test
  void anOutputWithoutAQueueUndoesItsCycle() {
    for (var output : List.of("{'payload':1}", "{'queue':'','data':1}")) {
      var response =
          cycle("'push_items':[%s],'ack':{'leaseId':'%s'}".formatted(output, first.leaseId()));
      assertEquals(
          "false push_items[0].queue is missing; each output names its queue",
          fields(response, "success", "error"));
    }
    assertEquals("3", fields(step("x", "'count':3", true).get("ack_result"), "count"));
  }

  @Test
  void aSinkThatAnEncryptedSourceMakesIsEncrypted() {
    step("x", "'count':3", true);
    assertTrue(
        cell.engine
            .queue(client.tenant(), "out", null)
            .orElseThrow()
            .options()
            .encryptionEnabled());
  }
}
