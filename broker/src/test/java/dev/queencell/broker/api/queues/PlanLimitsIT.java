package dev.queencell.broker.api.queues;

import static dev.queencell.broker.StateFixture.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.SkippingBrokerCase;
import dev.queencell.broker.StateFixture;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import java.time.Duration;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how the plan limits in a proxy's headers affect queues, and what is deleted with age. */
@Timeout(120)
class PlanLimitsIT extends SkippingBrokerCase {

  private final UUID tenant = UUID.randomUUID();
  private final ApiClient neighbour = api.asNewTenant();

  private ApiClient client() {
    return api.as(tenant);
  }

  /** Posts under a plan with a default retention, and with two partitions for a queue. */
  private void post(int retentionSeconds, String path, String body) {
    client()
        .with(PlanHeaders.DEFAULT_RETENTION_SECONDS, retentionSeconds)
        .with(PlanHeaders.PARTITIONS_MAX, 2)
        .postOk(path, body);
  }

  private void push(int retentionSeconds, String queue, String partition) {
    var item =
        "{'items':[{'queue':'%s','partition':'%s','payload':1}]}".formatted(queue, partition);
    post(retentionSeconds, "push", item);
  }

  private String retention(String queue) {
    var options = client().get("resources/queues/" + queue).json().path("options");
    return fields(options, "retentionEnabled", "completedRetentionSeconds");
  }

  private String configured(String more) {
    post(600, "configure", "{'queue':'q'," + more + "}");
    return retention("q");
  }

  private static void skipUntil(String what, BooleanSupplier condition) {
    Await.until(
        what,
        () -> {
          host.skip(engine, Duration.ofSeconds(61));
          return condition.getAsBoolean();
        });
  }

  @Test
  void aQueueGetsTheDefaultOfItsFirstDayHoweverItIsMade() {
    push(0, "older", "p");
    client().pop("awaited", "batch=1");
    push(600, "older", "p");
    push(600, "pushed", "p");
    push(600, "awaited", "p");
    post(600, "configure", "{'queue':'configured'}");
    post(600, "transaction", "{'operations':[{'type':'push','queue':'joined','payload':1}]}");
    client().ack(client().pop("older", "batch=1").getFirst(), "dlq");
    post(600, "dlq/replay", "{'queue':'older','toQueue':'replayed'}");
    push(0, "later", "p");

    for (var queue : new String[] {"pushed", "awaited", "configured", "joined", "replayed"}) {
      assertEquals("true 600", retention(queue), queue);
    }
    assertEquals("false 0", retention("older"));
    assertEquals("false 0", retention("later"));
    assertEquals(
        "false", fields(neighbour.configure("q", "{}").get("options"), "retentionEnabled"));
  }

  @Test
  void namesThatArePoppedWithoutAGroupAreKeptUpToThePlansQueues() {
    client().pop("early", "consumerGroup=g&subscriptionMode=new");
    for (int name = 0; name < 10; name++) {
      var limited =
          client().with(PlanHeaders.DEFAULT_RETENTION_SECONDS, 0).with(PlanHeaders.QUEUES_MAX, 3);
      assertEquals(204, limited.get("pop/queue/none" + name).status());
    }

    var awaited = "SELECT count(*) FROM queen.queues WHERE awaited AND tenant = '" + tenant + "'";
    Await.until("the group's queue and three others stay", () -> DATABASE.number(awaited) == 4);
    push(0, "early", "p");
    assertEquals(1, client().pop("early", "consumerGroup=g&subscriptionMode=new").size());
  }

  @Test
  void aReplayWaitsWhenItsDestinationHasFourTimesThePlansPartitions() {
    for (int partition = 0; partition < 9; partition++) {
      push(0, "q", "p" + partition);
      client().ack(client().pop("q", "batch=1").getFirst(), "dlq");
    }

    post(0, "dlq/replay", "{'queue':'q','toQueue':'to'}");

    Await.until(
        "the job says why it waits",
        () -> client().get("dlq/replay").body().contains("no more partitions"));
    assertEquals(8, view("to").partitionCount());
    client().delete("resources/queues/q");
  }

  @Test
  void theRowsOfPartitionsBeyondTheCapCountAsStorage() {
    for (int partition = 0; partition < 5; partition++) {
      push(0, "q", "p" + partition);
      post(0, "purge", "{'queue':'q'}");
    }

    assertEquals(3 * 768, view("q").retainedBytes());
  }

  @Test
  void aTimerGivesItsQueueTheDefaultAlsoInAnotherProcess() {
    post(600, "timers", "[" + StateFixture.schedule("t", 600_000, "x") + "]");
    restartBroker();

    skipUntil("the timer has made its queue", () -> !retention("q").isEmpty());
    assertEquals("true 600", retention("q"));
    client().delete("system/state");
    assertEquals(
        0,
        DATABASE.number(
            "SELECT count(*) FROM queen.tenant_limits WHERE tenant = '" + tenant + "'"));
  }

  @Test
  void aTenantsOwnChoiceWinsAndAResetLeadsBackToTheDefault() {
    var unchosen = "'options':{'retentionSeconds':0,'completedRetentionSeconds':0}";
    assertEquals("true 600", configured(unchosen));
    assertEquals("true 9000", configured("'options':{'completedRetentionSeconds':9000}"));
    assertEquals("true 9000", configured(unchosen));
    assertEquals("true 600", configured("'options':{'completedRetentionSeconds':null}"));
    assertEquals("true 0", configured("'options':{'completedRetentionSeconds':0}"));
    assertEquals("false 0", configured("'options':{'retentionEnabled':false}"));
    assertEquals("true 600", configured("'mode':'replace','options':{}"));
  }

  @Test
  void aBareCreateOfQueenMqsClientsSetsOnlyTheLabels() {
    var create =
        """
        'namespace':'shop','options':{'leaseTime':300,'retryLimit':3,'priority':0,
        'delayedProcessing':0,'windowBuffer':0,'maxSize':0,'retentionSeconds':0,
        'completedRetentionSeconds':0,'encryptionEnabled':false}
        """;
    assertEquals("true 600", configured(create));
    configured("'options':{'delivery':'jobs','maxSize':500}");
    configured(create.replace("shop", "mall"));
    assertEquals("mall 10 500", labelRetriesAndSize());

    configured(create.replace("300", "30"));
    assertEquals("shop 3 0", labelRetriesAndSize());

    configured("'options':{'maxSize':500}");
    configured(create.replace("false", "false,'ttl':0"));
    assertEquals("shop 3 0", labelRetriesAndSize());
  }

  private String labelRetriesAndSize() {
    var queue = client().getOk("resources/queues/q");
    return fields(queue, "namespace") + " " + fields(queue.get("options"), "retryLimit", "maxSize");
  }

  @Test
  void theDefaultRemovesOnlyWhatEveryGroupHasCompleted() {
    client().pop("q", "consumerGroup=slow&subscriptionMode=all");
    push(60, "q", "p");
    push(60, "read", "p");
    push(60, "unread", "p");
    client().pop("q", "consumerGroup=quick&subscriptionMode=all&autoAck=true");
    client().pop("read", "autoAck=true");

    skipUntil("the completed message has gone", () -> view("read").retained() == 0);
    assertEquals(1, view("q").retained());
    assertEquals(1, view("unread").retained());
  }

  private QueueView view(String queue) {
    return engine.queue(tenant, queue, null).orElseThrow();
  }

  @Test
  void theNameOfADeletedQueueGoesAfterThirtyDays() {
    for (var queue : new String[] {"old", "recent"}) {
      push(0, queue + "/messages", "p");
      push(0, queue + "\\\\messages", "p");
      client().delete("resources/queues/" + queue + "%2Fmessages");
    }
    DATABASE.number(
        "UPDATE queen.deleted_queue_names SET deleted_at = now() - interval '1 day'"
            + " * CASE name WHEN 'old/messages' THEN 31 ELSE 29 END RETURNING 1");

    var names = "SELECT count(*) FROM queen.deleted_queue_names";
    skipUntil("a name has gone", () -> DATABASE.number(names) < 2);
    assertTrue(DATABASE.number(names + " WHERE name = 'recent/messages'") > 0);
  }

  @Test
  void aQueueBeyondItsCapLosesEmptyPartitionsDownToTheCapAlsoInAnotherProcess() {
    for (var queue : new String[] {"within", "beyond"}) {
      post(0, "configure", "{'queue':'" + queue + "','options':{'dedupWindowSeconds':300}}");
      push(0, queue, "a");
      push(0, queue, "b");
      post(0, "purge", "{'queue':'" + queue + "'}");
    }
    push(0, "beyond", "c");
    skipUntil("an empty partition has gone", () -> view("beyond").partitionCount() < 3);
    assertEquals(2, view("beyond").partitionCount());

    push(0, "beyond", "d");
    restartBroker();
    skipUntil("the other one has gone", () -> view("beyond").partitionCount() < 3);
    assertEquals(2, view("beyond").retained());
    assertEquals(2, view("within").partitionCount());
  }
}
