package dev.queencell.broker.api;

import static dev.queencell.testsupport.Message.texts;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.RawConnection;
import dev.queencell.broker.SkippingBrokerCase;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;

/**
 * Checks conformance with Queen MQ's API over HTTP, on the real engine and a real PostgreSQL. A
 * number in a test's name identifies its conformance check. Checks that need retention,
 * transactions or a spool are in {@link ConformanceOverTimeIT}. A second tenant uses the same
 * queue, partition, group and transaction ids, and must be unaffected.
 */
@Timeout(120)
class BrokerConformanceIT extends SkippingBrokerCase {
  /** Queen MQ retries at once. */
  private static final String NO_BACKOFF = "{\"retryDelay\":0}";

  private final ApiClient client = api.as(UUID.fromString("aaaaaaaa-0000-4000-8000-000000000001"));
  private final ApiClient neighbour =
      api.as(UUID.fromString("bbbbbbbb-0000-4000-8000-000000000002"));
  private String queue;

  @BeforeEach
  void giveTheNeighbourTheSameNames(TestInfo test) {
    queue = "conformance." + test.getTestMethod().orElseThrow().getName();
    neighbour.push(queue, "p", "1", "2", "3", "4", "5");
  }

  @AfterEach
  void theNeighbourHasNoticedNothing() {
    var got = neighbour.pop(queue, "batch=10&partitions=0");
    assertEquals(List.of("1", "2", "3", "4", "5"), texts(got));
    assertEquals(1, got.getFirst().attempt());
    assertTrue(neighbour.ack(got.getLast(), "completed").get("success").booleanValue());
  }

  @Test
  void check1AckOfTheLastCompletesTheWholeBatch() {
    client.push(queue, "p", "1", "2", "3", "4", "5");
    var got = client.pop(queue, "batch=5");
    var ack = client.ack(got.getLast(), "completed");
    assertTrue(ack.get("success").booleanValue());
    assertTrue(ack.get("leaseReleased").booleanValue());
    client.push(queue, "p", "6");
    assertEquals(List.of("6"), texts(client.pop(queue, "batch=5")));
  }

  @Test
  void check2AckOfTheMiddleLeavesTheRestToRedelivery() {
    client.push(queue, "p", "1", "2", "3");
    var got = client.pop(queue, "batch=3&leaseSeconds=120");
    var middle = client.ack(got.get(1), "completed");
    assertTrue(middle.get("success").booleanValue());
    assertFalse(middle.get("leaseReleased").booleanValue());
    host.skip(engine, Duration.ofMinutes(2));
    var late = popWhenItComes("batch=3");
    assertEquals(List.of("3"), texts(late));
    var first = got.getFirst();
    var lateAck = client.ack(first.transactionId(), first.partitionId(), "", "completed");
    assertTrue(lateAck.get("success").booleanValue());
    assertTrue(lateAck.get("noop").booleanValue());
    var lateNack = client.ack(first.transactionId(), first.partitionId(), "", "failed");
    assertFalse(lateNack.get("success").booleanValue());
    assertTrue(lateNack.get("error").stringValue().contains("committed"), lateNack.toString());
  }

  @Test
  void check3AFailureInsideABatchRedeliversFromThere() {
    client.configure(queue, NO_BACKOFF);
    for (var signal : List.of("failed", "retry")) {
      client.push(queue, signal, "1", "2", "3", "4", "5");
      var path = "/api/v1/pop/queue/%s/partition/%s?batch=5".formatted(queue, signal);
      var got = client.popPath(path);
      var results =
          client.ackBatch(got, "completed", signal, "completed", "completed", "completed");
      assertEquals(5, results.size());
      for (int i = 0; i < 5; i++) {
        // The messages after the failed one are redelivered, and their results say so.
        assertEquals(i < 2, results.get(i).get("success").booleanValue(), results.toString());
        var error = results.get(i).get("error").asString("");
        assertEquals(i >= 2, error.contains("it redelivers"), results.toString());
        assertTrue(results.get(i).get("leaseReleased").booleanValue(), results.toString());
      }
      var again = client.popPath(path);
      assertEquals(List.of("2", "3", "4", "5"), texts(again));
      client.ack(again.getLast(), "completed");
    }
  }

  @Test
  void check4RetriesNeverDeadLetterAndFailuresDoByTheFourth() throws SQLException {
    client.configure(queue, NO_BACKOFF);
    client.push(queue, "p", "1");
    for (int cycle = 0; cycle < 6; cycle++) {
      var got = client.pop(queue, "batch=1");
      assertFalse(client.ack(got.getFirst(), "retry").get("dlq").booleanValue());
    }
    int failures = 0;
    boolean deadLettered = false;
    while (!deadLettered && failures < 10) {
      failures++;
      deadLettered =
          client.ack(client.pop(queue, "batch=1").getFirst(), "failed").get("dlq").booleanValue();
    }
    assertEquals(4, failures);
    assertEquals(List.of(), client.pop(queue, "batch=1"));
    assertEquals(1, deadLetters("1"));
  }

  @Test
  void check5ExpiriesChargeNothing() {
    client.configure(queue, NO_BACKOFF);
    client.push(queue, "p", "1");
    for (int expiry = 1; expiry <= 4; expiry++) {
      assertEquals(expiry, popWhenItComes("batch=1&leaseSeconds=1").getFirst().attempt());
    }
    var got = popWhenItComes("batch=1");
    for (int failure = 1; failure <= 3; failure++) {
      assertFalse(client.ack(got.getFirst(), "failed").get("dlq").booleanValue());
      got = client.pop(queue, "batch=1");
    }
    assertTrue(client.ack(got.getFirst(), "failed").get("dlq").booleanValue());
  }

  /** The published client's own test of it configures a limit, and lets four leases expire. */
  @Test
  void check5HoldsWhereALimitIsConfiguredToo() throws SQLException {
    client.configure(queue, "{\"leaseTime\":1,\"retryLimit\":2}");
    client.push(queue, "p", "1");
    for (int expiry = 1; expiry <= 4; expiry++) {
      assertEquals(expiry, popWhenItComes("batch=1").getFirst().attempt());
    }
    for (int failure = 1; failure <= 3; failure++) {
      var got = popWhenItComes("batch=1&leaseSeconds=60").getFirst();
      assertEquals(failure == 3, client.ack(got, "failed").get("dlq").booleanValue());
    }
    assertEquals(1, deadLetters("1"));
  }

  @Test
  void check6AfterExpiryOnlyAnAckWithoutALeaseSucceeds() {
    client.push(queue, "p", "1");
    var got = client.pop(queue, "batch=1&leaseSeconds=1").getFirst();
    var again = popWhenItComes("batch=1&leaseSeconds=1").getFirst();
    assertNotEquals(got.leaseId(), again.leaseId());
    var refused = client.ack(got, "completed");
    assertFalse(refused.get("success").booleanValue());
    assertEquals("invalid or expired lease", refused.get("error").stringValue());
    // Seen expired by its redelivery, whose own lease ends as well.
    var third = popWhenItComes("batch=1&leaseSeconds=1");
    assertEquals(3, third.getFirst().attempt());
    var leaseLess = client.ack(got.transactionId(), got.partitionId(), "", "completed");
    assertTrue(leaseLess.get("success").booleanValue(), leaseLess.toString());
  }

  @Test
  void check7DlqFilesOneRowAndTakesTheMessageAway() throws SQLException {
    client.push(queue, "p", "poison", "next");
    var got = client.pop(queue, "batch=2");
    var ack = client.ack(got.getFirst(), "dlq");
    assertTrue(ack.get("success").booleanValue());
    assertTrue(ack.get("dlq").booleanValue());
    assertEquals(List.of("next"), texts(client.pop(queue, "batch=2")));
    assertEquals(1, deadLetters("poison"));
  }

  @Test
  void check8ANewGroupSkipsTheBacklogButNotLaterPartitions() {
    client.push(queue, "p", "old");
    assertEquals(List.of(), client.pop(queue, "consumerGroup=g&subscriptionMode=new"));
    client.push(queue, "later", "fresh");
    client.push(queue, "p", "new");
    var got = client.pop(queue, "consumerGroup=g&subscriptionMode=new&partitions=0");
    assertEquals(List.of("fresh", "new"), texts(got).stream().sorted().toList());
  }

  @Test
  void check9QueueModeAlwaysDeliversTheBacklog() {
    client.push(queue, "p", "1");
    assertEquals(List.of("1"), texts(client.pop(queue, "subscriptionMode=new")));
  }

  @Test
  void check10EmptyPollsDuringALeaseDoNotHideTheBacklog() {
    client.push(queue, "p", "1", "2");
    client.pop(queue, "batch=1&leaseSeconds=1");
    for (int poll = 0; poll < 5; poll++) {
      client.pop(queue, "batch=2&leaseSeconds=1&consumerGroup=other");
      client.get("pop/queue/" + queue + "?batch=2&leaseSeconds=1&wait=true&timeout=20");
    }
    assertEquals(List.of("1", "2"), texts(popUntilAll("1", "2")));
  }

  @Test
  void check11AGhostFailsAndTheRealBatchCanStillBeAcked() {
    client.push(queue, "p", "1");
    var real = client.pop(queue, "batch=1").getFirst();
    for (var status : List.of("completed", "failed")) {
      var ghost = client.ack("ghost", real.partitionId(), real.leaseId(), status);
      assertFalse(ghost.get("success").booleanValue());
      assertTrue(ghost.get("error").stringValue().contains("unresolv"), ghost.toString());
    }
    assertTrue(client.ack(real, "completed").get("leaseReleased").booleanValue());
  }

  @Test
  void check14PayloadIsRequiredAndAnEmptyListIsFine() {
    var item = Json.object();
    item.putArray("items").addObject().put("queue", queue).put("data", 1);
    var refused = client.post("push", item);
    assertEquals(400, refused.status());
    assertTrue(refused.json().get("error").stringValue().startsWith("bad body: "));
    var empty = Json.object();
    empty.putArray("items");
    assertEquals(201, client.post("push", empty).status());
    assertEquals("[]", client.post("push", empty).body());
    assertEquals(404, client.get("resources/queues/" + queue).status());
  }

  @Test
  void check15NothingIsReallyNothingOnTheWire() throws Exception {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), api.port())) {
      ApiFixture.sendPop(client, socket, queue, "batch=1", "Connection: close");
      var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
      var lines = new ArrayList<String>();
      in.lines().forEach(lines::add);
      assertEquals("HTTP/1.1 204 No Content", lines.getFirst());
      assertEquals("", lines.getLast());
      assertTrue(
          lines.stream().noneMatch(l -> l.startsWith("Content-Length") || l.startsWith("Transfer")),
          lines.toString());
    }
  }

  @Test
  void aRefusedRequestHeadNamesItsLimit() throws Exception {
    var large = "x".repeat(16_384);
    assertBadHead("GET /health?" + large, "", 414, "at most 16384 bytes");
    assertBadHead("GET /health", "X-Large: " + large + "\r\n", 431, "at most 16384 bytes");
    assertBadHead("GET /health", "Expect: more\r\n", 417, "only 100-continue");
  }

  private static void assertBadHead(String line, String headers, int status, String limit)
      throws Exception {
    try (var connection = new RawConnection(api.port())) {
      var response = connection.send(line, headers, "").response();
      assertEquals(status, response.status());
      assertTrue(response.body().contains(limit), response::body);
    }
  }

  @Test
  void check16AMissingQueueIsDeletedWithoutAnError() {
    var path = "/api/v1/resources/queues/" + queue;
    var response = client.delete(path);
    assertEquals(200, response.status());
    assertFalse(response.json().get("deleted").booleanValue());
    assertEquals(200, neighbour.get(path).status());
  }

  @Test
  void check17ConfigureMergesReplacesAndRefusesOtherModes() {
    var options =
        client.configure(queue, "{\"leaseTime\":7,\"retryLimit\":9,\"ttl\":11}").get("options");
    assertEquals(7, options.get("leaseTime").intValue());
    options = client.configure(queue, "{\"retryLimit\":null}").get("options");
    assertEquals(7, options.get("leaseTime").intValue());
    assertEquals(3, options.get("retryLimit").intValue());
    assertEquals(11, options.get("ttl").intValue());
    var wrong = Json.object().put("queue", queue).put("mode", "Replace").put("leaseTime", 1);
    var refused = client.post("configure", wrong);
    assertEquals(400, refused.status());
    assertTrue(
        refused
            .json()
            .get("error")
            .stringValue()
            .startsWith("mode must be \"merge\" or \"replace\""));
    var replaced =
        client.post("configure", Json.object().put("queue", queue).put("mode", "replace"));
    assertEquals(300, replaced.json().get("options").get("leaseTime").intValue());
    assertEquals(0, replaced.json().get("options").get("ttl").intValue());
    var detail = neighbour.get("resources/queues/" + queue).json();
    assertEquals(60, detail.get("options").get("leaseTime").intValue());
  }

  @Test
  void check18TheLeaseDependsOnWhoCreatedTheQueue() {
    // Its own namespace: other tests may have left more messages than one response holds.
    var pushed = "implicit-lease." + queue;
    client.push(pushed, "p", "1");
    var detail = client.get("resources/queues/" + pushed).json();
    assertEquals(60, detail.get("options").get("leaseTime").intValue());
    assertEquals("implicit-lease", detail.get("namespace").stringValue());
    var found = client.popPath("pop?namespace=implicit-lease&batch=200");
    assertTrue(texts(found).contains("1"), found.toString());
    var configured = client.configure(queue + "-configured", "{}").get("options");
    assertEquals(300, configured.get("leaseTime").intValue());
  }

  @Test
  void check19AForeignPartitionIsNobodysPartition() {
    var foreign = neighbour.pop(queue, "batch=1").getFirst();
    client.push(queue, "p", "1");
    var own = client.pop(queue, "batch=1").getFirst();
    assertNotEquals(foreign.partitionId(), own.partitionId());
    for (var lease : List.of(foreign.leaseId(), "")) {
      var ack = client.ack("1", foreign.partitionId(), lease, "completed");
      assertFalse(ack.get("success").booleanValue(), ack.toString());
    }
    var extend =
        client.post("lease/" + foreign.leaseId() + "/extend", Json.object().put("seconds", 500));
    assertFalse(extend.json().get("success").booleanValue());
    assertEquals(
        1, client.get("resources/queues/" + queue).json().get("totals").get("total").intValue());
    assertTrue(client.ack(own, "completed").get("success").booleanValue());
    // Back to the first attempt for the check that follows every test.
    neighbour.configure(queue, NO_BACKOFF);
    assertTrue(neighbour.ack(foreign, "retry").get("leaseReleased").booleanValue());
    var again = neighbour.pop(queue, "batch=5");
    assertEquals(2, again.getFirst().attempt());
    neighbour.ack(again.getLast(), "completed");
    neighbour.push(queue, "again", "1", "2", "3", "4", "5");
  }

  @Test
  void oddBytesGoInAndComeOutUnchanged() {
    var payload = "{\"a\" : 1.50,\"a\":9007199254740993,\"\\ud800\":\"\\u00e9é\\/\",\"e\":[ ]}";
    var body =
        "{\"items\":[{\"queue\":\"%s\",\"transactionId\":\"t\\/\\u00e9\",\"payload\":%s}]}"
            .formatted(queue, payload);
    assertEquals(201, client.post("push", body).status());
    var response = client.get("pop/queue/" + queue);
    assertTrue(response.body().contains("\"data\":" + payload + ","), response.body());
    assertTrue(response.body().contains("\"transactionId\":\"t/é\""), response.body());
    assertTrue(
        response
            .body()
            .matches(
                "(?s).*\"createdAt\":\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}Z\".*"));
  }

  @Test
  void aWaitingPopGetsThePushThatComesLater() throws Exception {
    var waiting = new ArrayList<Message>();
    var thread =
        Thread.ofVirtual()
            .start(
                () -> waiting.addAll(client.pop(queue, "wait=true&timeout=20000&consumerGroup=g")));
    Await.until("the pop is parked", () -> engine.stats().parkedConsumers() > 0);
    client.push(queue, "p", "late");
    thread.join();
    assertEquals(List.of("late"), texts(waiting));
  }

  /** Pops again and again until something comes: a lease has to run out first. */
  private List<Message> popWhenItComes(String query) {
    return Await.value("a redelivery", () -> popASecondLater(query), got -> !got.isEmpty());
  }

  private List<Message> popASecondLater(String query) {
    host.skip(engine, Duration.ofSeconds(1));
    return client.pop(queue, query);
  }

  private List<Message> popUntilAll(String... texts) {
    return Await.value(
        "all of " + List.of(texts),
        () -> popASecondLater("batch=10&leaseSeconds=1"),
        got -> texts(got).equals(List.of(texts)));
  }

  private int deadLetters(String transactionId) throws SQLException {
    try (var connection = DATABASE.connect();
        var query =
            connection.prepareStatement(
                "SELECT count(*) FROM queen.dead_letters d JOIN queen.queues q ON q.id = d.queue_id"
                    + " WHERE q.tenant = ? AND q.name = ? AND d.transaction_id = ?")) {
      query.setObject(1, client.tenant());
      query.setString(2, queue);
      query.setBytes(3, transactionId.getBytes(ISO_8859_1));
      var rows = query.executeQuery();
      rows.next();
      return rows.getInt(1);
    }
  }
}
