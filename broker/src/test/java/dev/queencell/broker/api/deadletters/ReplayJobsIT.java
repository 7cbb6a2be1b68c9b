package dev.queencell.broker.api.deadletters;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerCase;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests the HTTP API for dead letters' failure causes and for the jobs that replay dead letters. A
 * second tenant's dead letter of the same queue and cause must remain.
 */
@Timeout(120)
class ReplayJobsIT extends BrokerCase {

  private static final String JOBS = "/api/v1/dlq/replay";

  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();

  @BeforeEach
  void giveTheNeighbourALetter() {
    bury(neighbour, "timeout 1", "theirs");
  }

  @AfterEach
  void theNeighbourHasItsLetterAndNoJob() {
    assertEquals(1, neighbour.get("dlq").json().get("total").intValue());
    assertEquals(0, neighbour.get(JOBS).json().get("jobs").size());
  }

  @Test
  void aJobReplaysOneCauseInTheOrderOfFiling() {
    bury(client, "timeout 30", "a", "b");
    bury(client, "no customer", "other");
    bury(client, "timeout 4711", "c");
    var job = start(order().put("signature", "timeout <n>"));
    assertEquals("done 3 0 0", progress(ended(job)));
    assertEquals(List.of("a", "b", "c"), texts(client.pop("q", "batch=9")));
    assertEquals(List.of("other"), letters(""));
    assertEquals(client.get(job).json(), client.get(JOBS + "?queue=q").json().at("/jobs/0"));
    assertEquals(404, neighbour.get(job).status());
    assertEquals(404, neighbour.delete(job).status());
  }

  @Test
  void lettersAreCountedListedAndDeletedByCause() {
    bury(client, "timeout 30", "a", "b");
    bury(client, "", "silent");
    bury(client, "é😀".repeat(400), "long");
    var causes = client.get("analytics/dlq-signatures?queue=q&limit=1").json();
    assertEquals(3, causes.get("signatureCount").intValue());
    assertEquals(0.5, causes.at("/signatures/0/share").doubleValue());
    var none = client.get("analytics/dlq-signatures?queue=q&consumerGroup=g").json();
    assertEquals(0, none.get("rowsNow").intValue());
    assertEquals(List.of("silent"), letters("&signature="));
    var cut = client.get("dlq").json().at("/messages/0/signature").stringValue();
    assertEquals(
        List.of("long"), letters("&signature=" + URLEncoder.encode(cut, StandardCharsets.UTF_8)));
    client.delete("dlq?queue=q&signature=timeout+%3Cn%3E");
    assertEquals(List.of("long", "silent"), letters(""));
  }

  @Test
  void groupLimitAndTimeNarrowAJobThatMayGoElsewhere() {
    bury(client, "e", "a", "b", "c");
    assertEquals("done 0 0 0", progress(ended(start(order().put("consumerGroup", "g")))));
    assertEquals(
        "done 1 0 0", progress(ended(start(order().put("limit", 1).put("toQueue", "to")))));
    var newest = client.get("dlq").json().at("/messages/0/failedAt").stringValue();
    ended(start(order().put("before", newest).put("toQueue", "to")));
    assertEquals(List.of("a", "b"), texts(client.pop("to/partition/p", "batch=9")));
    assertEquals(List.of("c"), letters(""));
  }

  @Test
  void aLetterThatDiesAgainStaysAndOneThatWasDeletedIsSkipped() {
    bury(client, "e", "a", "b");
    bury(client, "x", "deleted");
    var job = startUntilFull("q");
    client.delete("dlq?queue=q&signature=x");
    giveUp(client, "e");
    giveUp(client, "e");
    assertEquals("done 2 1 0", progress(ended(job)));
    assertEquals(List.of("b", "a"), letters(""));
  }

  @Test
  void theJobOfATenantThatCannotBeLoadedWaitsAndHoldsUpNoOther() {
    bury(client, "e", "a", "b");
    var stuck = startUntilFull("q");
    var options = "UPDATE queen.queues SET options = '%s' WHERE tenant = '" + client.tenant() + "'";
    sql(options.formatted("{\"leaseTime\":[]}"));
    Await.until("the tenant has left", () -> WriterMemory.unload(engine.calls(), client.tenant()));
    Await.until("the job waits", () -> client.get(stuck).body().contains("can't load"));

    var other = api.asNewTenant();
    bury(other, "e", "theirs");
    assertEquals(202, other.post(JOBS, order()).status());
    assertEquals(List.of("theirs"), texts(other.pop("q", "wait=true")));
    assertEquals(200, client.delete("system/state?force=true").status());
  }

  @Test
  void aStoppedJobLeavesTheRestToTheNext() {
    bury(client, "e", "a", "b", "c");
    var job = startUntilFull("q");
    assertEquals("replay_running", client.post(JOBS, order()).json().get("code").stringValue());
    var stopped = client.delete(job).json();
    assertEquals("stopped 1 0 2", progress(stopped));
    client.configure("q", "{\"maxSize\":0}");
    assertEquals("done 2 0 0", progress(ended(start(order().put("perSecond", 1)))));
    assertEquals(stopped, client.delete(job).json());
    assertEquals(List.of("a", "b", "c"), texts(client.pop("q", "batch=9")));
  }

  @Test
  void aJobWaitsWhilePushesToItsQueueArePaused() {
    bury(client, "e", "a");
    client.configure("q", "{\"paused\":{\"pushes\":true}}");
    var letter = client.get("dlq").json().at("/messages/0/id").stringValue();
    assertEquals(409, client.post("dlq/" + letter + "/replay", Json.object()).status());
    var job = start(order());
    Await.until("the job says why it waits", () -> client.get(job).body().contains("are paused"));
    client.configure("q", "{\"paused\":null}");
    assertEquals("done 1 0 0", progress(ended(job)));
  }

  @Test
  void aLetterWhoseIdTheDestinationHasIsKept() {
    bury(client, "e", "a", "b");
    client.push("q", "p", "dlq:" + client.get("dlq").json().at("/messages/1/id").stringValue());
    assertEquals("done 1 1 0", progress(ended(start(order()))));
    assertEquals(List.of("a"), letters(""));
  }

  @Test
  void aJobFailsWithoutItsDestinationAndGoesWithItsQueue() {
    bury(client, "e", "a", "b");
    var job = startUntilFull("to");
    client.delete("resources/queues/to");
    assertEquals("failed 1 0 1", progress(ended(job)));
    client.delete("resources/queues/q");
    assertEquals(404, client.get(job).status());
    Await.until(
        "the job's row is gone",
        () ->
            !sql(
                "SELECT FROM queen.replay_jobs WHERE queue_id NOT IN (SELECT id FROM queen.queues)"));
  }

  @Test
  void aJobWhoseCommitsAreRefusedFailsAndKeepsItsLetters() {
    bury(client, "refused", "a");
    sql("ALTER TABLE queen.replay_jobs ADD CHECK (signature <> 'refused' OR moved = 0)");
    assertEquals("failed 0 0 1", progress(ended(start(order().put("signature", "refused")))));
    assertEquals(List.of("a"), letters(""));
    assertEquals(List.of(), client.pop("q", "batch=9"));
  }

  @Test
  void runningAndEndedJobsAreBounded() {
    client.configure("full", "{\"maxSize\":1}");
    client.push("full", "p", "fills it");
    var running = new ArrayList<String>();
    for (var cause : List.of("a", "b", "c", "d")) {
      bury(client, cause, cause);
      running.add(start(order().put("signature", cause).put("toQueue", "full")));
    }
    var fifth = order().put("signature", "e");
    assertEquals("too_many_replays", client.post(JOBS, fifth).json().get("code").stringValue());
    client.delete(running.getFirst());
    for (int i = 0; i < ReplayJob.ENDED_KEPT; i++) {
      start(fifth);
    }
    assertEquals(404, client.get(running.getFirst()).status());
    assertEquals(ReplayJob.ENDED_KEPT + 3, client.get(JOBS).json().get("jobs").size());
  }

  @Test
  void aBadOrderIsRefusedByItsField() {
    Map.of(
            "queue",
            Json.object(),
            "cause",
            order().put("cause", "e"),
            "perSecond",
            order().put("perSecond", 10_001),
            "limit",
            order().put("limit", 0),
            "before",
            order().put("before", "+300000-01-01T00:00:00Z"),
            "toQueue",
            order().put("toQueue", " "),
            "signature",
            order().put("signature", "\0"),
            "consumerGroup",
            order().put("consumerGroup", 1))
        .forEach((field, order) -> {
          var response = client.post(JOBS, order);
          assertEquals(400, response.status(), field);
          assertTrue(response.body().contains(field), response.body());
        });
    assertEquals(404, client.post(JOBS, order()).status());
    assertEquals(404, client.get(JOBS + "/none").status());
  }

  @Test
  void aMessageThatTwoGroupsGaveUpComesBackOnce() {
    client.push("q", "p", "a", "b");
    // Ten a second are one a step, so that siblings meet in one step and across steps.
    for (int perSecond : new int[] {10, 1_000}) {
      for (var group : List.of("billing", "billing", "mail", "mail")) {
        var got = client.pop("q", "batch=1&subscriptionMode=all&consumerGroup=" + group).getFirst();
        client.post("ack", got.ids().put("consumerGroup", group).put("status", "dlq"));
      }
      assertEquals("done 4 0 0", progress(ended(start(order().put("perSecond", perSecond)))));
      assertEquals(List.of(), letters(""));
    }
    assertEquals(List.of("a", "b"), texts(client.pop("q", "batch=9&consumerGroup=billing")));
    assertEquals(List.of("a", "b"), texts(client.pop("q", "batch=9&consumerGroup=mail")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayReachesAGroupThatHasNotFailedTheMessageOnlyWhenAsked(boolean isJob) {
    client.push("q", "p", "a", "b");
    for (int i = 0; i < 2; i++) {
      end("q", "billing", "completed");
      end("q/partition/p", "by-name", "completed");
      end("q", "mail", "dlq");
    }
    client.pop("q/partition/elsewhere", "consumerGroup=another-region");

    for (var unasked : List.of(Json.object(), Json.object().put("toQueue", "q"))) {
      var refusal = replayOldest(isJob, unasked);
      assertEquals(409, refusal.status());
      assertEquals("replay_reaches_others", refusal.json().get("code").stringValue());
      assertTrue(refusal.body().contains(": billing, by-name; "), refusal.body());
    }
    assertEquals(400, replayOldest(isJob, Json.object().put("allGroups", "yes")).status());
    assertEquals(List.of("b", "a"), letters(""));

    int accepted = isJob ? 202 : 200;
    replayOldest(isJob, Json.object().put("toQueue", "to")).expect(accepted);
    assertEquals(List.of("a"), texts(client.pop("to/partition/p", "wait=true")));
    replayOldest(isJob, Json.object().put("allGroups", true)).expect(accepted);
    assertEquals(List.of("b"), texts(client.pop("q", "wait=true&consumerGroup=billing")));
  }

  @Test
  void onlyTheLettersAndTheDestinationOfAReplayDecideWhomItReaches() {
    client.push("q", "p", "both fail", "one fails");
    end("q", "mail", "dlq");
    end("q/partition/p", "billing", "dlq");
    end("q", "mail", "dlq");
    end("q/partition/p", "billing", "completed");
    client.pop("q/partition/read", "consumerGroup=audit");

    assertEquals(409, client.post(JOBS, order()).status());
    assertEquals("done 1 0 0", progress(ended(start(order().put("limit", 1)))));
    // The copy has reached both groups, and only billing has a dead letter of the original left.
    assertTrue(replayOldest(false, Json.object()).body().contains(": mail; "));

    var letter = "dlq/" + client.get("dlq").json().at("/messages/0/id").stringValue() + "/replay";
    assertTrue(client.post(letter, "{\"partition\":\"read\"}").body().contains(": audit; "));
    assertEquals(200, client.post(letter, "{\"partition\":\"unread\"}").status());
  }

  @Test
  void queenMqsRetryReachesAllGroups() {
    client.push("q", "p", "a");
    end("q", "billing", "completed");
    end("q", "mail", "dlq");
    var partition = client.get("dlq").json().at("/messages/0/partitionId").stringValue();
    client.post("messages/" + partition + "/a/retry", Json.object()).ok();
    assertEquals(List.of("a"), texts(client.pop("q", "consumerGroup=billing")));
  }

  private void end(String source, String group, String status) {
    var got = client.pop(source, "batch=1&wait=true&consumerGroup=" + group).getFirst();
    client.post("ack", got.ids().put("consumerGroup", group).put("status", status));
  }

  private ApiResponse replayOldest(boolean isJob, ObjectNode fields) {
    var oldest = client.get("dlq?queue=q").json().findValuesAsString("id").getLast();
    return isJob
        ? client.post(JOBS, order().put("limit", 1).setAll(fields))
        : client.post("dlq/" + oldest + "/replay", fields);
  }

  @Test
  void aCauseMasksIdsAndNumbersAndKeepsStatusCodes() {
    Map.of(
            "trace c4ca4238a0b923820dcc509a6f75849b", "trace <id>",
            "req_9F86D081 at 0x7ffe of 12345678901", "req_<id> at <id> of <n>",
            "facade 7 of order 404 failed after 500 ms",
                "facade <n> of order <n> failed after <n> ms",
            "HTTP 503", "HTTP 503",
            "HTTP/1.1 404 for user 17", "HTTP/<n>.<n> 404 for user <n>",
            "Request failed with status code 429", "Request failed with status code 429",
            "{\"status\":500,\"code\":5001}", "{\"status\":500,\"code\":<n>}",
            "upstream: 502 Bad Gateway", "upstream: 502 Bad Gateway",
            "got 200 bytes", "got <n> bytes")
        .forEach((error, cause) -> {
          bury(client, error, error);
          assertEquals(cause, client.get("dlq").json().at("/messages/0/signature").stringValue());
        });
  }

  @Test
  void theCauseOfAPythonTracebackIsItsLastException() {
    var frames =
        "Traceback (most recent call last):\n"
            + "  File \"app.py\", line 7, in run\n    charge(order)\n    ~~~~~~^^^^^^^\n"
                .repeat(40);
    Map.of(
            frames + "KeyError: 'sku'\n",
            "KeyError: 'sku'",
            "job 7 failed\n"
                + frames
                + "OSError\n\nDuring handling:\n\n"
                + frames
                + "Refused: card 12\n  by the bank",
            "Refused: card <n>\n  by the bank")
        .forEach((error, cause) -> {
          bury(client, error, cause);
          assertEquals(cause, client.get("dlq").json().at("/messages/0/signature").stringValue());
        });
  }

  @Test
  void aJobReplaysWhatASearchOfTheErrorsFinds() {
    bury(client, "timeout at shard 1", "a");
    bury(client, "timeout at shard 2", "b");
    bury(client, "Shard 1 is gone", "c");
    assertEquals("done 2 0 0", progress(ended(start(order().put("errorContains", "SHARD 1")))));
    assertEquals(List.of("b"), letters(""));

    client.pop("q", "consumerGroup=other&subscriptionMode=all");
    var refusal = client.post(JOBS, order().put("errorContains", "shard 2"));
    assertEquals("replay_reaches_others", refusal.json().get("code").stringValue());
  }

  @Test
  void stackFramesAreNoPartOfACauseOrOfAFilter() {
    bury(client, "timeout 1\n  at charge (shop/bank.py:3)\n  at main (shop/app.py:9)", "a");
    bury(client, "timeout 2\n\tat Bank.refund(Bank.java:7)", "b");
    bury(client, "timeout 3\nat the bank", "c");
    assertEquals(List.of("b", "a"), letters("&signature=timeout+%3Cn%3E"));
    var saved = "timeout <n>\n  at charge (shop/bank.py:<n>)";
    assertEquals(
        List.of("b", "a"),
        letters("&signature=" + URLEncoder.encode(saved, StandardCharsets.UTF_8)));
    assertEquals(2, ended(start(order().put("signature", saved))).get("moved").intValue());
  }

  private static void bury(ApiClient who, String error, String... texts) {
    for (var text : texts) {
      who.push("q", "p", text);
      giveUp(who, error);
    }
  }

  private static void giveUp(ApiClient who, String error) {
    var got = who.pop("q", "batch=1&wait=true").getFirst();
    who.post("ack", got.ids().put("status", "dlq").put("error", error));
  }

  private static ObjectNode order() {
    return Json.object().put("queue", "q");
  }

  /** Starts a job and returns its path. */
  private String start(ObjectNode order) {
    var response = client.post(JOBS, order);
    assertEquals(202, response.status(), response.body());
    return JOBS + "/" + response.json().get("job").stringValue();
  }

  /** Starts a job that stalls after one dead letter. */
  private String startUntilFull(String toQueue) {
    client.configure(toQueue, "{\"maxSize\":1}");
    var job = start(order().put("toQueue", toQueue));
    Await.until("the job waits for room", () -> client.get(job).body().contains("is full"));
    return job;
  }

  private JsonNode ended(String job) {
    return Await.value(
        "the job ends", () -> client.get(job).json(), now -> now.hasNonNull("endedAt"));
  }

  private static String progress(JsonNode job) {
    return Stream.of("state", "moved", "skipped", "remaining")
        .map(field -> job.get(field).asString())
        .collect(Collectors.joining(" "));
  }

  private List<String> letters(String filter) {
    return client.get("dlq?queue=q" + filter).json().findValuesAsString("data");
  }

  /** Runs a statement; true when it gives a row. */
  private static boolean sql(String text) {
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      return statement.execute(text) && statement.getResultSet().next();
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
