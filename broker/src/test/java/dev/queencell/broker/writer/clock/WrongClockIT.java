package dev.queencell.broker.writer.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.math.BigInteger;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests responses, keys, schedules and tenant moves on PostgreSQL, when the broker's internal time
 * differs from the wall clock.
 */
@Timeout(300)
class WrongClockIT {
  @RegisterExtension static final TestDatabase FIRST = BrokerDatabase.migrated();
  @RegisterExtension static final TestDatabase SECOND = BrokerDatabase.migrated();

  private static final Pattern TIME = Pattern.compile("20[0-9]{2}-[0-9-]{5}T[0-9:.]+Z");

  private final UUID tenant = UUID.randomUUID();
  private final UUID neighbour = UUID.randomUUID();

  /** A broker on a clock that the test moves, with one tenant. */
  private final class Cell implements AutoCloseable {
    final SkippingHost host = new SkippingHost();
    final OwnerEngine engine;
    final ApiFixture api;

    Cell(TestDatabase database) {
      engine = ApiFixture.engineOn(database, host);
      api = new ApiFixture(engine, true);
    }

    JsonNode post(String path, String body) {
      return api.as(tenant).postOk(path, body);
    }

    JsonNode get(String path) {
      return api.as(tenant).getOk(path);
    }

    JsonNode sqs(String action, String body) {
      return api.as(tenant).sqs(action, body).ok();
    }

    /** Sends a FIFO message, and returns its sequence number. */
    BigInteger send(String queueUrl, String id) {
      var body =
          "{'QueueUrl':'%s','MessageBody':'m','MessageGroupId':'g','MessageDeduplicationId':'%s'}"
              .formatted(queueUrl, id);
      return new BigInteger(sqs("SendMessage", body).get("SequenceNumber").stringValue());
    }

    /** Lets days pass for broker time alone. */
    void runAhead(int days) {
      host.skip(engine, Duration.ofDays(days));
      host.stepWallClock(Duration.ofDays(-days));
      var _ = engine.timeline();
    }

    long putKey(String key) {
      var put =
          "{'operations':[{'op':'put','ns':'n','key':'%s','value':1,'ttlSeconds':10800}]}"
              .formatted(key);
      return post("kv", put).at("/results/0/version").longValue();
    }

    void setTimer(String queue, String fields) {
      post(
          "timers",
          "{'operations':[{'op':'schedule','queue':'%s','timerKey':'k','payload':'MQ==',%s}]}"
              .formatted(queue, fields));
    }

    /** Stores one of each thing that has a time, for three hours. */
    void fill() {
      post(
          "configure",
          "{'queue':'q','options':{'delivery':'shared','leaseTime':10800,'retentionEnabled':true,'retentionSeconds':10800}}");
      post("push", "{'items':[{'queue':'q','transactionId':'t','payload':1}]}");
      assertTimesNear(get("pop/queue/q?consumerGroup=g&subscriptionMode=all"));
      setTimer("later", "'txn':'t','delayMs':10800000");
      setTimer("hourly", "'cron':'0 * * * *'");
      host.skip(engine, Duration.ofHours(1));
      Await.until("a run", () -> get("timers/hourly/k").get("runs").intValue() > 0);
    }

    void failForThreeHours() {
      post("configure", "{'queue':'retried','options':{'retryDelay':10800000}}");
      var client = api.as(tenant);
      client.push("retried", "p", "a");
      client.ack(client.pop("retried", "batch=1").getFirst(), "failed");
    }

    void assertShowsTheWallClock() {
      for (var path :
          List.of(
              "resources/queues/q",
              "messages?queue=q&from="
                  + host.instant().minusSeconds(7_200)
                  + "&to="
                  + host.instant(),
              "consumer-groups",
              "consumer-groups/g",
              "kv/n/a",
              "timers",
              "timers/later",
              "timers/hourly/k")) {
        assertTimesNear(get(path));
      }
    }

    void assertTimesNear(JsonNode response) {
      var times = TIME.matcher(response.toString()).results().toList();
      assertFalse(times.isEmpty(), response::toString);
      for (var time : times) {
        var apart = Duration.between(host.instant(), Instant.parse(time.group())).abs();
        assertTrue(apart.toHours() < 4, () -> time.group() + " in " + response);
      }
    }

    byte[] moveStep(String step, String query, byte[] body) {
      var path = "/internal/api/moves/%s?move=1&tenant=%s%s".formatted(step, tenant, query);
      return api.sendRaw("POST", path, BodyPublishers.ofByteArray(body)).expect(200).raw().body();
    }

    @Override
    public void close() {
      api.close();
      engine.close();
    }
  }

  @Test
  void aStepMovesSchedulesAndShownTimesAndEndsNoKey() {
    try (var cell = new Cell(FIRST)) {
      cell.putKey("before");
      cell.setTimer("yearly", "'cron':'0 0 1 1 *'");
      double offset = cell.api.get("/health").json().at("/clock/brokerOffsetSeconds").doubleValue();
      cell.host.stepWallClock(Duration.ofDays(400));

      Await.until("the run", () -> cell.get("timers/yearly/k").get("runs").intValue() == 1);
      assertTrue(cell.get("kv/n/before").get("found").booleanValue());
      assertEquals(
          offset - 400 * 86_400,
          cell.api.get("/health").json().at("/clock/brokerOffsetSeconds").doubleValue(),
          1);
      cell.post("timers", "{'operations':[{'op':'cancel','queue':'yearly','timerKey':'k'}]}");
      cell.putKey("a");
      cell.fill();
      cell.assertShowsTheWallClock();
      cell.assertTimesNear(cell.post("fetch", "{'entries':[{'queue':'q','offset':0}]}"));
    }
  }

  @Test
  void aKeyOutlivesAnOutageThatNeverWas() throws Exception {
    try (var cell = new Cell(SECOND)) {
      cell.putKey("a");
    }
    // PostgreSQL's clock can't be set. The next start takes this for both clocks two hours ahead.
    try (var session = SECOND.connect();
        var statement = session.createStatement()) {
      statement.execute(
          """
          UPDATE queen.clock SET periods = ARRAY(
            SELECT n + CASE WHEN i % 3 = 2 THEN 7200000000 ELSE 0 END
            FROM unnest(periods) WITH ORDINALITY AS p (n, i) ORDER BY i)
          """);
    }
    try (var cell = new Cell(SECOND)) {
      cell.host.stepWallClock(Duration.ofHours(-2));
      cell.host.skip(cell.engine, Duration.ofMinutes(170));
      assertTrue(cell.get("kv/n/a").get("found").booleanValue());
      assertEquals(1, cell.post("resources/kv/list", "{'namespace':'n'}").get("rows").size());
      cell.host.skip(cell.engine, Duration.ofMinutes(11));
      assertFalse(cell.get("kv/n/a").get("found").booleanValue());
      Await.until("pruning", () -> cell.get("resources/kv/namespaces").get("namespaces").isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMoveKeepsAgesAndDeadlinesWhateverBothBrokerTimesAre(boolean sourceIsAhead)
      throws Exception {
    var none = new byte[0];
    try (var source = new Cell(FIRST);
        var target = new Cell(SECOND)) {
      (sourceIsAhead ? source : target).runAhead(sourceIsAhead ? 30 : 10);

      target.api.as(neighbour).post("push", "{\"items\":[{\"queue\":\"q\",\"payload\":2}]}").ok();
      long version = source.putKey("a");
      source.failForThreeHours();
      source.fill();
      var fifo =
          source
              .sqs("CreateQueue", "{'QueueName':'f.fifo','Attributes':{'FifoQueue':'true'}}")
              .get("QueueUrl")
              .stringValue();
      var sequenceNumber = source.send(fifo, "first");
      var minted =
          source.post("push", "{'items':[{'queue':'ids','payload':1}]}").at("/0/transaction_id");
      Await.until(
          "the source has saved its queues",
          () -> WriterMemory.unload(source.engine.calls(), tenant));
      target.host.skip(target.engine, Duration.ofMinutes(61));

      target.moveStep("expect", "", source.moveStep("describe", "", none));
      source.moveStep("close", "", none);
      target.moveStep("import", "", source.moveStep("export", "", none));
      target.moveStep("admit", "", none);

      target.assertShowsTheWallClock();
      target.assertTimesNear(target.api.as(neighbour).get("pop/queue/q").ok());
      assertTrue(target.putKey("b") > version);
      assertEquals(sequenceNumber, target.send(fifo, "first"));
      assertTrue(target.send(fifo, "second").compareTo(sequenceNumber) > 0);
      var received =
          target.sqs(
              "ReceiveMessage", "{'QueueUrl':'%s','AttributeNames':['All']}".formatted(fifo));
      assertEquals(
          sequenceNumber.toString(),
          received.at("/Messages/0/Attributes/SequenceNumber").stringValue());
      var again = "{'items':[{'queue':'ids','payload':1,'transactionId':%s}]}".formatted(minted);
      assertEquals("duplicate", target.post("push", again).at("/0/status").stringValue());
      target.host.skip(target.engine, Duration.ofMinutes(110));
      assertEquals(
          "processing",
          target
              .get("messages?queue=q&from=2000-01-01&to=2099-01-01")
              .at("/messages/0/overallStatus")
              .stringValue());
      assertTrue(target.get("kv/n/a").get("found").booleanValue());
      assertTrue(target.get("timers/later/k").get("found").booleanValue());
      assertEquals(204, target.api.as(tenant).get("pop/queue/retried").status());
      target.host.skip(target.engine, Duration.ofMinutes(15));
      assertEquals(1, target.get("pop/queue/retried?wait=true").get("messages").size());
      assertFalse(target.get("kv/n/a").get("found").booleanValue());
      Await.until("the timer", () -> !target.get("timers/later/k").get("found").booleanValue());
      Await.until(
          "retention", () -> target.engine.queue(tenant, "q", null).orElseThrow().retained() == 0);
    }
  }
}
