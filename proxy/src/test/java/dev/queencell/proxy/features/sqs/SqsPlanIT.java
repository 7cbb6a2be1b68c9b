package dev.queencell.proxy.features.sqs;

import static dev.queencell.api.sqs.SqsError.ACCESS_DENIED;
import static dev.queencell.api.sqs.SqsError.BATCH_REQUEST_TOO_LONG;
import static dev.queencell.api.sqs.SqsError.INVALID_ATTRIBUTE_VALUE;
import static dev.queencell.api.sqs.SqsError.INVALID_CLIENT_TOKEN_ID;
import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;
import static dev.queencell.api.sqs.SqsError.OVER_LIMIT;
import static dev.queencell.api.sqs.SqsError.QUEUE_DOES_NOT_EXIST;
import static dev.queencell.api.sqs.SqsError.REQUEST_THROTTLED;
import static dev.queencell.proxy.features.sqs.SqsRequest.assertError;
import static dev.queencell.proxy.features.sqs.SqsRequest.assertNoMessages;
import static dev.queencell.proxy.features.sqs.SqsRequest.assertServed;
import static dev.queencell.proxy.features.sqs.SqsRequest.form;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.features.sqs.SqsRequest.Pair;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests plan limits, usage, isolation and outages for SQS calls, on a real broker. Each test begins
 * with the queue {@code q}. Bodies are written with single quotes.
 */
class SqsPlanIT extends EdgeFixture {
  @RegisterExtension static final TestDatabase MESSAGES = EdgeBench.brokerDatabase();

  private static final int BROKER_PORT = Ports.free();
  private static final String FIFO = "'Attributes':{'FifoQueue':'true'}";
  private static final String ARN = "arn:aws:sqs:us-east-1:000000000000:";

  private static JavaProcess broker;
  private Pair pair;

  @BeforeAll
  static void startBroker() {
    broker = EdgeBench.brokerOn(MESSAGES).env("PORT", Integer.toString(BROKER_PORT)).start();
    state.useBroker(broker.awaitReady().getPort());
  }

  @AfterAll
  static void stopBroker() {
    broker.close();
  }

  @BeforeEach
  void start() {
    tenant = state.tenant("bench");
    restart(Map.of("QUEEN_PROXY_ENFORCE", "true", "QUEEN_PROXY_METER_FLUSH_MS", "50"));
    pair = Pair.of(client, tenant.key());
    served("CreateQueue", "{'QueueName':'q'}");
  }

  @Test
  void usageCountsStoredAndDeliveredMessagesAndAMoveTaskButNoDuplicateAndNoRedrive() {
    var redrive = "{\\'deadLetterTargetArn\\':\\'%sq\\',\\'maxReceiveCount\\':1}".formatted(ARN);
    served(
        "CreateQueue", "{'QueueName':'r','Attributes':{'RedrivePolicy':'%s'}}".formatted(redrive));
    served("CreateQueue", "{'QueueName':'f.fifo',%s}".formatted(FIFO));
    assertServed(sendToGroup("g"));
    assertServed(sendToGroup("g"));
    served("SendMessageBatch", "{'QueueUrl':'r','Entries':[%s,%s]}".formatted(entry(1), entry(2)));
    var hidingNothing = "{'QueueUrl':'r','MaxNumberOfMessages':10,'VisibilityTimeout':0}";
    assertEquals(2, served("ReceiveMessage", hidingNothing).get("Messages").size());
    assertNoMessages(json("ReceiveMessage", hidingNothing));
    served("StartMessageMoveTask", "{'SourceArn':'%sq'}".formatted(ARN));
    served("ListQueues", "{}");

    Await.value(
        "requests and messages by class",
        () -> List.of(usage("push"), usage("delivery"), usage("configure"), usage("read")),
        List.of("3 5", "2 2", "4 0", "2 0")::equals);
  }

  /** The bounds hold without the optimising compiler, which saves some more. */
  @Test
  void theFrequentCallsOfBothProtocolsTakeNoThreadAndAllocateLittle() throws IOException {
    // The selectors of this JVM also serve the meter's flushes, so these must be rare.
    restart(Map.of("QUEEN_PROXY_ENFORCE", "true"));
    override(
        "{'max_req_per_sec':9000,'max_msgs_per_sec':9000,'max_queues':9,"
            + "'max_partitions_per_queue':9,'max_bytes_per_sec':9000000}");
    try (var connection = new Socket(InetAddress.getLoopbackAddress(), proxy.port())) {
      nativeRound(new SelectorAllocation(connection));
      var calls = new SelectorAllocation(connection);
      double direct = EdgeBench.metric(proxy, "queencell_proxy_direct_requests");
      int rounds = 21;

      for (int i = 0; i < rounds; i++) {
        nativeRound(calls);
        sqsRound(calls);
      }

      assertEquals(direct + 8 * rounds, EdgeBench.metric(proxy, "queencell_proxy_direct_requests"));
      var bytes = calls.medianBytes();
      bytes.forEach((name, each) ->
          assertTrue(
              each > 0 && each < (name.startsWith("SQS") ? 12_500 : 4_500), bytes::toString));
    }
  }

  private void nativeRound(SelectorAllocation calls) {
    var push = "{\"items\":[{\"queue\":\"n\",\"partition\":\"p\",\"payload\":1}]}";
    calls.send("push", call("POST", "/api/v1/push").body(push));
    var pop = call("GET", "/api/v1/pop/queue/n?batch=10&wait=true&timeout=30000");
    var message = (ObjectNode) calls.send("pop", pop).json().at("/messages/0");
    var lease = "/api/v1/lease/" + message.get("leaseId").stringValue();
    calls.send("renewal", call("POST", lease + "/extend").body("{\"seconds\":60}"));
    var ack = message.retain("transactionId", "partitionId", "leaseId").put("status", "completed");
    calls.send("acknowledgement", call("POST", "/api/v1/ack").body(ack.toString()));
  }

  private void sqsRound(SelectorAllocation calls) {
    BiFunction<String, String, EdgeClient.Response> send =
        (action, members) ->
            calls.send(
                "SQS " + action,
                SqsRequest.json(action, "{'QueueUrl':'q'," + members + "}").signed(client, pair));
    var _ = send.apply("SendMessage", "'MessageBody':'x'");
    var received = send.apply("ReceiveMessage", "'WaitTimeSeconds':20").json();
    var handle = "'ReceiptHandle':'" + received.at("/Messages/0/ReceiptHandle").stringValue() + "'";
    var _ = send.apply("ChangeMessageVisibility", handle + ",'VisibilityTimeout':60");
    var _ = send.apply("DeleteMessage", handle);
  }

  @Test
  void atTheRateSendsAreThrottledDeletesPassAndReceivesAreHeldEmpty() {
    send("one");
    send("two");
    var handle = receive().at("/0/ReceiptHandle").stringValue();
    override("{'max_req_per_sec':0,'req_burst':1}");

    assertError(REQUEST_THROTTLED, json("SendMessage", "{'QueueUrl':'q','MessageBody':'x'}"));
    var hide = "{'QueueUrl':'q','ReceiptHandle':'%s','VisibilityTimeout':600}".formatted(handle);
    served("ChangeMessageVisibility", hide);
    served("DeleteMessage", "{'QueueUrl':'q','ReceiptHandle':'%s'}".formatted(handle));
    long beganNs = System.nanoTime();
    assertNoMessages(json("ReceiveMessage", "{'QueueUrl':'q','WaitTimeSeconds':2}"));
    assertNoMessages(form("Action=ReceiveMessage&QueueUrl=q").send(client, pair));
    assertTrue(Duration.ofNanos(System.nanoTime() - beganNs).toMillis() >= 2_990, "held no less");

    override("{}");
    assertEquals("two", receive().at("/0/Body").stringValue());
    Await.until("refusals count", () -> refusals("requests") == 3);
  }

  @Test
  void callsJustOverARateWaitForTheirTokens() {
    override("{'max_req_per_sec':4,'req_burst':1,'max_msgs_per_sec':2,'msgs_burst':1}");
    send("one");
    assertServed(form("Action=SendMessage&QueueUrl=q&MessageBody=two").send(client, pair));
    override("{'max_req_per_sec':4,'req_burst':1}");
    served("ListQueues", "{}");
    var receive = "Action=ReceiveMessage&QueueUrl=q&WaitTimeSeconds=20&VisibilityTimeout=0";
    for (int i = 0; i < 2; i++) {
      assertTrue(form(receive).send(client, pair).text().contains("<Body>"));
      var again = "{'QueueUrl':'q','WaitTimeSeconds':20,'VisibilityTimeout':0}";
      assertEquals(1, served("ReceiveMessage", again).path("Messages").size());
    }
  }

  @Test
  void aSendAndAReceiveWhoseClientsCloseWhileTheyWaitForTokensAreDropped() throws IOException {
    override("{'max_req_per_sec':1,'req_burst':15}");
    for (int i = 0; i < 30; i++) {
      json("DeleteMessage", "{'QueueUrl':'q','ReceiptHandle':'none'}");
    }
    abandon("ReceiveMessage", "{'QueueUrl':'q','WaitTimeSeconds':20}", 1);

    override("{'max_msgs_per_sec':1,'msgs_burst':4}");
    var batch =
        "{'QueueUrl':'q','Entries':[%s,%s,%s,%s]}"
            .formatted(entry(1), entry(2), entry(3), entry(4));
    served("SendMessageBatch", batch);
    abandon("SendMessageBatch", batch, 2);

    // The client's retry gets the tokens.
    served("SendMessageBatch", batch);
    var counts = served("GetQueueAttributes", "{'QueueUrl':'q','AttributeNames':['All']}");
    assertEquals("8", counts.at("/Attributes/ApproximateNumberOfMessages").stringValue());
  }

  /** Sends a call, closes its connection, and waits until the proxy has dropped so many calls. */
  private void abandon(String action, String body, int dropped) throws IOException {
    SqsRequest.json(action, body).signed(client, pair).open().close();
    Await.until(
        action + " is dropped",
        () -> EdgeBench.metric(proxy, "queencell_proxy_clients_gone_total") == dropped);
  }

  @Test
  void getAndListCallsPassWhileDeletesKeepTheBucketInDebt() {
    override("{'max_req_per_sec':1,'req_burst':30}");
    for (int i = 0; i < 120; i++) {
      json("DeleteMessage", "{'QueueUrl':'q','ReceiptHandle':'none'}");
    }

    assertError(REQUEST_THROTTLED, json("TagQueue", "{'QueueUrl':'q','Tags':{'a':'b'}}"));
    served("GetQueueUrl", "{'QueueName':'q'}");
    served("GetQueueAttributes", "{'QueueUrl':'q','AttributeNames':['All']}");
    served("ListQueues", "{}");
  }

  @Test
  void theRateOfMessagesCountsABatchAndShortensAReceive() {
    List.of("a", "b", "c", "d", "e", "f", "g", "h", "i", "j").forEach(this::send);
    override("{'max_msgs_per_sec':1,'msgs_burst':2}");

    var entries = String.join(",", entry(1), entry(2), entry(3));
    assertError(
        BATCH_REQUEST_TOO_LONG,
        json("SendMessageBatch", "{'QueueUrl':'q','Entries':[%s]}".formatted(entries)));
    var got = served("ReceiveMessage", "{'QueueUrl':'q','MaxNumberOfMessages':10}");
    assertEquals(2, got.get("Messages").size());
  }

  @Test
  void nativeAndSqsQueuesShareOneCap() {
    override("{'max_queues':3}");
    assertEquals(201, push(tenant, ONE).status());
    served("CreateQueue", "{'QueueName':'third'}");
    served("CreateQueue", "{'QueueName':'third'}");

    assertError(OVER_LIMIT, json("CreateQueue", "{'QueueName':'fourth'}"));
    assertRefused(403, "quota_exceeded", push(tenant, ONE.replace("orders", "fourth")));
    var schedule =
        "[{'op':'schedule','queue':'third','timerKey':'k','cron':'0 0 1 1 *','payload':''}]";
    assertEquals(
        200, call("POST", "/api/v1/timers").body(schedule.replace('\'', '"')).send().status());
    // The schedule goes with its queue, and so keeps no place for it.
    served("DeleteQueue", "{'QueueUrl':'third'}");
    assertEquals(201, push(tenant, ONE.replace("orders", "fourth")).status());
    Await.until("refusals count", () -> refusals("queues") == 2);
  }

  @Test
  void beyondTheParkedSlotsAReceiveGetsWhatIsDueAndIsHeldOnlyIfItAsksToWait() {
    override("{'max_parked_pops':0}");
    var waiting = "{'QueueUrl':'q','WaitTimeSeconds':1,'VisibilityTimeout':600}";
    send("there");

    assertEquals(1, served("ReceiveMessage", waiting).path("Messages").size());
    assertEquals(0, receive().size());
    assertNoMessages(json("ReceiveMessage", waiting));
    Await.until("the held receive counts", () -> refusals("parked_pops") == 1);
  }

  @Test
  void sendsThatTheStorageQuotaRefusesLeaveTheirTokensToReceives() {
    send("before");
    override("{'max_retained_bytes':1}");
    var send = "{'QueueUrl':'q','MessageBody':'x'}";
    Await.until("the storage is full", () -> json("SendMessage", send).status() == 403);
    override("{'max_retained_bytes':1,'max_msgs_per_sec':1,'msgs_burst':10}");
    var entries = IntStream.range(0, 10).mapToObj("{'Id':'m%d','MessageBody':'x'}"::formatted);
    var batch = "{'QueueUrl':'q','Entries':" + entries.toList() + "}";

    for (int i = 0; i < 3; i++) {
      var refused = json("SendMessageBatch", batch);
      assertTrue(refused.text().contains("max_retained_bytes"), refused::text);
    }
  }

  @Test
  void blocksStopSendsAloneAndTheFeatureOrASuspensionStopsAll() {
    var send = "{'QueueUrl':'q','MessageBody':'x'}";
    send("before");
    override("{'monthly_msgs_quota':0}");
    assertError(OVER_LIMIT, json("SendMessage", send));
    override("{'max_retained_bytes':1}");
    Await.until("the storage is full", () -> json("SendMessage", send).status() == 403);
    assertError(OVER_LIMIT, json("SendMessage", send));
    override("{}");
    state.clusterStatus(tenant, "push_blocked");
    assertError(ACCESS_DENIED, json("SendMessage", send));
    served("CreateQueue", "{'QueueName':'still'}");
    assertEquals(1, receive().size());

    override("{'sqs':false}");
    assertError(ACCESS_DENIED, json("ListQueues", "{}"));
    override("{}");
    state.tenantStatus(tenant, "suspended");
    assertError(ACCESS_DENIED, json("ReceiveMessage", "{'QueueUrl':'q'}"));
  }

  @Test
  void aQueueMayKeepAttributesThatThePlanNoLongerAllows() {
    var attributes = "'Attributes':{'MaximumMessageSize':'9000','MessageRetentionPeriod':'9000'}";
    served("CreateQueue", "{'QueueName':'old',%s}".formatted(attributes));
    override("{'max_payload_bytes':2000,'max_retention_seconds':100,'max_queues':1}");

    served("CreateQueue", "{'QueueName':'old',%s}".formatted(attributes));
    var same = "{'QueueUrl':'old',%s}".formatted(attributes);
    served("SetQueueAttributes", same);
    assertError(INVALID_ATTRIBUTE_VALUE, json("SetQueueAttributes", same.replace("9000", "9001")));
  }

  @Test
  void thePlanFreeLowersSizeAndRetentionAndDoesNotCapGroupsAtItsPartitions() {
    state.plan(tenant, "free");
    override("{'max_req_per_sec':null,'max_message_groups':10}");
    served("CreateQueue", "{'QueueName':'f.fifo',%s}".formatted(FIFO));

    var attributes = served("GetQueueAttributes", "{'QueueUrl':'f.fifo','AttributeNames':['All']}");
    assertEquals("262144", attributes.at("/Attributes/MaximumMessageSize").stringValue());
    for (var beyond :
        List.of("'MaximumMessageSize':'262145'", "'MessageRetentionPeriod':'604801'")) {
      var change = "{'QueueUrl':'f.fifo','Attributes':{%s}}".formatted(beyond);
      assertError(INVALID_ATTRIBUTE_VALUE, json("SetQueueAttributes", change));
    }
    send("x".repeat(262_144));
    var large = "{'QueueUrl':'q','MessageBody':'%s'}".formatted("x".repeat(262_145));
    assertError(INVALID_PARAMETER_VALUE, json("SendMessage", large));
    for (int group = 0; group < 10; group++) {
      assertServed(sendToGroup("g" + group));
    }
    assertError(OVER_LIMIT, sendToGroup("eleventh"));
    Await.until("the refusal counts", () -> refusals("message_groups") == 1);
  }

  @Test
  void atTheBoundOfOpenMessagesNeitherWireDeliversANewOne() {
    override("{'max_open_messages':1}");
    send("one");
    send("two");
    var handle = receive().at("/0/ReceiptHandle").stringValue();

    assertEquals(0, receive().size());
    var pop = call("GET", "/api/v1/pop/queue/q").header("x-queen-max-open-messages", "9");
    var limited = pop.send();
    assertEquals(204, limited.status());
    assertEquals("max_open_messages", limited.header("x-queen-limited"));
    Await.until("the pop counts as a refusal", () -> refusals("open_messages") >= 1);
    served("DeleteMessage", "{'QueueUrl':'q','ReceiptHandle':'%s'}".formatted(handle));
    assertEquals(200, pop.send().status());
  }

  @Test
  void aNeighboursPairOpensNeitherQueueNorMessage() {
    send("mine");
    var receive = "{'QueueUrl':'http://127.0.0.1:6711/000000000000/q','VisibilityTimeout':0}";
    var handle = served("ReceiveMessage", receive).at("/Messages/0/ReceiptHandle").stringValue();
    var mine = pair;

    pair = Pair.of(client, state.tenant("bench").key());
    assertFalse(served("ListQueues", "{}").toString().contains("/q"));
    assertError(QUEUE_DOES_NOT_EXIST, json("ReceiveMessage", receive));
    served("CreateQueue", "{'QueueName':'q'}");
    assertNoMessages(json("ReceiveMessage", receive));
    json("DeleteMessage", "{'QueueUrl':'q','ReceiptHandle':'%s'}".formatted(handle));
    served("PurgeQueue", "{'QueueUrl':'q'}");

    pair = mine;
    assertEquals("mine", receive().at("/0/Body").stringValue());
  }

  @Test
  void aBearerKeyReachesNoActionUnderAnySpelling() {
    send("stays");
    var reader = state.key(tenant, "read");
    for (var method : List.of("GET", "HEAD", "POST")) {
      for (var path :
          List.of("/", "//", "/000000000000/q", "/%3000000000000/q", "//000000000000/q")) {
        for (var name : List.of("Action", "%41ction")) {
          client
              .call(method, path + "?QueueUrl=q&" + name + "=PurgeQueue")
              .host(tenant.host())
              .key(reader)
              .header("x-queen-sqs-action", "PurgeQueue")
              .send();
        }
      }
    }
    assertEquals(1, receive().size());
  }

  @Test
  void aRevocationEndsWaitingAndHeldReceives() {
    var waiting = waitingReceive();
    override("{'max_req_per_sec':0}");
    var held = later(() -> json("ReceiveMessage", "{'QueueUrl':'q','WaitTimeSeconds':20}"));
    awaitGauge("receives_held");

    state.revoke(tenant);
    assertError(INVALID_CLIENT_TOKEN_ID, waiting.join());
    assertError(INVALID_CLIENT_TOKEN_ID, held.join());
  }

  @Test
  void aWaitingReceiveCostsTheBrokerNoConnection() {
    Await.until(
        "a receive waits over a link",
        () -> {
          var waiting = waitingReceive();
          double idle = EdgeBench.metric(proxy, "queencell_proxy_broker_connections_idle");
          send("wakes");
          assertEquals("wakes", waiting.join().json().at("/Messages/0/Body").stringValue());
          // A call over HTTP would have given its connection to the pool by now.
          return idle == EdgeBench.metric(proxy, "queencell_proxy_broker_connections_idle");
        });
  }

  @Test
  void aStopOfTheProxyEndsAWaitingReceiveEmpty() {
    var waiting = waitingReceive();
    bench.closeProxies();
    assertNoMessages(waiting.join());
  }

  @Test
  void whileTheBrokerRestartsASendWaitsAndAReceiveIsEmpty() {
    var waiting = waitingReceive();
    broker.kill9();
    assertNoMessages(json("ReceiveMessage", "{'QueueUrl':'q'}"));
    assertNoMessages(form("Action=ReceiveMessage&QueueUrl=q&WaitTimeSeconds=0").send(client, pair));
    var send = later(() -> json("SendMessage", "{'QueueUrl':'q','MessageBody':'waited'}"));
    startBroker();

    assertServed(send.join());
    assertServed(waiting.join());
    // A slow start outlasts the waiting receive.
    var messages =
        waiting.join().json().has("Messages") ? waiting.join().json().get("Messages") : receive();
    assertEquals("waited", messages.at("/0/Body").stringValue());
  }

  private CompletableFuture<EdgeClient.Response> waitingReceive() {
    var response = later(() -> json("ReceiveMessage", "{'QueueUrl':'q','WaitTimeSeconds':20}"));
    awaitGauge("parked_pops");
    return response;
  }

  private void awaitGauge(String name) {
    Await.until(name + " is 1", () -> EdgeBench.metric(proxy, "queencell_proxy_" + name) == 1);
  }

  private static CompletableFuture<EdgeClient.Response> later(Supplier<EdgeClient.Response> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  private void override(String overrides) {
    state.overrides(tenant, overrides.replace('\'', '"'));
  }

  private String usage(String opClass) {
    return bench.metered(tenant, "reqs", opClass) + " " + bench.metered(tenant, "msgs", opClass);
  }

  private long refusals(String reason) {
    return bench.refusals(tenant, reason);
  }

  private void send(String body) {
    served("SendMessage", "{'QueueUrl':'q','MessageBody':'%s'}".formatted(body));
  }

  /** Sends to {@code f.fifo}; a second message of a group is a duplicate. */
  private EdgeClient.Response sendToGroup(String group) {
    return json(
        "SendMessage",
        "{'QueueUrl':'f.fifo','MessageBody':'x','MessageGroupId':'%s','MessageDeduplicationId':'%<s'}"
            .formatted(group));
  }

  private static String entry(int id) {
    return "{'Id':'%d','MessageBody':'x'}".formatted(id);
  }

  /** Receives at most one message, and hides it for the rest of the test. */
  private JsonNode receive() {
    return served("ReceiveMessage", "{'QueueUrl':'q','VisibilityTimeout':600}").path("Messages");
  }

  private JsonNode served(String action, String body) {
    var response = json(action, body);
    assertServed(response);
    return response.json();
  }

  private EdgeClient.Response json(String action, String body) {
    return SqsRequest.json(action, body).send(client, pair);
  }
}
