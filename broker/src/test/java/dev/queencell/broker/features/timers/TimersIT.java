package dev.queencell.broker.features.timers;

import static dev.queencell.broker.ApiFixture.meanwhile;
import static dev.queencell.broker.StateFixture.each;
import static dev.queencell.broker.StateFixture.error;
import static dev.queencell.broker.StateFixture.fields;
import static dev.queencell.broker.StateFixture.schedule;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.github.luben.zstd.Zstd;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.StateFixture;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.share.Shares;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the HTTP API for timers, which push a message at a later time. */
@Timeout(180)
class TimersIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final SkippingHost HOST = new SkippingHost();
  private static StateFixture cell;

  private final ApiClient client = cell.tenant();
  private final ApiClient wire = cell.api.as(client.tenant());

  @BeforeAll
  static void open() {
    cell = new StateFixture(DATABASE, new Shares(Shares.RESPONSE_BYTES), HOST);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  private JsonNode timers(String... operations) {
    return client
        .postOk("timers", "{'operations':[" + String.join(",", operations) + "]}")
        .get("results");
  }

  private List<Message> take(int count) {
    var taken = new ArrayList<Message>();
    Await.until(
        count + " timers have fired",
        () -> {
          taken.addAll(wire.pop("q", "autoAck=true&batch=1000&wait=true&timeout=500"));
          return taken.size() >= count;
        });
    return taken;
  }

  @Test
  void aTimerWakesAWaitingPopWithWhatWasPromisedAndNotBeforeItsTime() {
    var waiting = meanwhile(() -> wire.pop("q", "wait=true&timeout=600000"));
    client.awaitMetric("queen_parked_long_polls", 1);
    assertEquals("scheduled", each(timers(schedule("t", 600_000, "old")), "status"));
    var promise = timers(schedule("t", 300, "new")).get(0);
    var message = waiting.join().getFirst().json();
    assertEquals("rescheduled", fields(promise, "status"));
    assertEquals(
        "new new " + fields(promise, "messageId"), fields(message, "data", "transactionId", "id"));
    assertFalse(
        Instant.parse(fields(message, "createdAt"))
            .isBefore(Instant.parse(fields(promise, "deliverAt"))));
    assertEquals(
        "false absent new",
        fields(client.delete("timers/q/t?txn=new").ok(), "ok", "status", "txn"));
    assertEquals("duplicate", each(wire.push("q", "Default", "new"), "status"));
  }

  @Test
  void aPauseDelaysTimersWhichThenFireByTheirTimes() {
    wire.push("q", "Default", "first");
    client.postOk("system/kv-timers", "{'timersFire':false}");
    var texts = IntStream.range(0, 256).mapToObj(Integer::toString).toList();

    timers(schedule("t", 0, "cancelled"), schedule("overdue", -600_000, "first"));
    timers(
        texts.stream()
            .map(text -> schedule(text, text.equals("255") ? 0 : 1, text))
            .toArray(String[]::new));
    cell.reload();
    client.postOk("system/kv-timers", "{'timersSchedule':false}");
    var refused = client.send("POST", "timers", "[" + schedule("u", 0, "x") + "]");
    var cancelled = client.delete("timers/q/t").ok();
    client.postOk("system/kv-timers", "{'timersFire':true,'timersSchedule':true}");
    assertEquals("503 timers_disabled", error(refused));
    assertEquals("cancelled", fields(cancelled, "status"));
    assertEquals(
        Stream.concat(Stream.of("first", "first", "255"), texts.stream().limit(255)).toList(),
        Message.texts(take(258)));
  }

  @Test
  void aTimerThatCantBeReadHoldsUpNoOtherTenant() {
    // A hash code of 0 puts this tenant first among those that are due together.
    var broken = cell.documented.as(new UUID(1, 1));
    var update =
        "WITH u AS (UPDATE queen.entries SET attributes = %s WHERE tenant = '%s' RETURNING 1)"
            + " SELECT count(*) FROM u";
    client.postOk("system/kv-timers", "{'timersFire':false}");
    broken.postOk("timers", "[" + schedule("t", -1_000, "theirs") + "]");
    assertEquals(1, DATABASE.number(update.formatted("'x' || attributes", broken.tenant())));
    timers(schedule("t", 0, "mine"));
    cell.reload();
    client.postOk("system/kv-timers", "{'timersFire':true}");
    try {
      assertEquals(List.of("mine"), Message.texts(take(1)));
    } finally {
      DATABASE.number(update.formatted("substr(attributes, 2)", broken.tenant()));
    }
    Await.until("the mended timer has fired", () -> cell.rows(broken, "true") == 0);
  }

  @Test
  void pendingTimersAreReadListedAndCounted() {
    timers(
        schedule("a/1", 600_000, "x"), schedule("a/2", 600_000, "y"), schedule("b", 600_000, "z"));
    assertEquals(
        "true Ingi Default 0",
        fields(client.getOk("timers/q/a/1"), "found", "payload", "partition", "attempts"));
    assertEquals("{\"found\":false}", client.getOk("timers/q/t").toString());
    assertEquals("true a/2", fields(client.getOk("timers/q?limit=2"), "truncated", "nextAfter"));
    assertEquals(
        "b", fields(client.getOk("timers/q?after=a/2").get("rows").get(0), "timerKey", "payload"));
    assertEquals("2", fields(client.getOk("timers/q?mode=count&prefix=a/"), "count"));
    assertEquals(
        "400 timers_count_prefix_required", error(client.send("GET", "timers/q?mode=count", "")));
    assertEquals(
        "400 timers_read_mode_unknown", error(client.send("GET", "timers/q?mode=all", "")));
  }

  @Test
  void aPayloadIsSealedAtSchedulingAndArrivesAsJson() {
    wire.configure("q", "{\"encryptionEnabled\":true}");
    timers(
        schedule("t", 600_000, "a", Json.bytes("secret"), ""),
        schedule("packed", 0, "b", Zstd.compress(Json.bytes("unpacked")), ",'payloadZstd':true"),
        schedule("raw", 0, "c", new byte[] {-1, 0, 1}, ""));
    assertEquals(List.of("unpacked", "/wAB"), Message.texts(take(2)));
    assertEquals(1, cell.rows(client, "position('secret' IN value) = 0"));
    assertEquals("true", fields(client.getOk("timers/q/t"), "encrypted"));
    assertEquals(
        "400 timers_bad_request",
        error(
            client.send(
                "POST",
                "timers",
                "[" + schedule("u", 0, "d", new byte[1], ",'encrypted':true") + "]")));
  }

  @Test
  void aTimerThatCannotFireBecomesADeadLetterThatIsNotReplayed() {
    wire.configure("q", "{\"encryptionEnabled\":true}");
    timers(
        schedule("t", 0, "a", Zstd.compress(new byte[2 << 20]), ",'payloadZstd':true"),
        schedule("u", 0, "b", new byte[3], ",'payloadZstd':true,'headers':{'pin':'secret'}"),
        schedule("sound", 0, "sound"));
    wire.configure("q", "{\"encryptionEnabled\":null}");
    assertEquals(List.of("sound"), Message.texts(take(1)));
    Await.until("no timer is pending", () -> client.getOk("timers/q").get("rows").isEmpty());
    var letters = client.getOk("dlq?queue=q").get("messages");
    assertEquals(
        "__timer__ __timer__ 5 5",
        each(letters, "consumerGroup") + " " + each(letters, "retryCount"));
    assertEquals("secret", letters.findValue("pin").asString());
    assertEquals(0, cell.count("queen.dead_letters WHERE position('secret' IN headers) > 0"));
    assertEquals(
        400, wire.post("dlq/" + fields(letters.get(0), "id") + "/replay", Json.object()).status());
  }

  /** A schedule of the queue {@code q} that runs at each new year. */
  private static String yearly(String key, String more) {
    return "{'op':'schedule','queue':'q','timerKey':'%s','cron':'0 0 1 1 *','payload':'Ingi'%s}"
        .formatted(key, more);
  }

  @Test
  void aScheduleShowsItsRunsAndGoesWithItsQueueWhileATimerStays() {
    var made = timers(yearly("s", ",'timeZone':'Asia/Tokyo'"), schedule("t", 600_000, "x")).get(0);
    var first = Instant.parse(made.get("nextRuns").get(0).asString());
    assertEquals("-12-31T15:00:00Z", first.toString().substring(4));
    assertEquals(
        "s:" + first + " Asia/Tokyo once allow 0 0 null",
        fields(made, "txn", "timeZone", "missed", "overlap", "jitterSeconds", "runs", "lastRunAt"));
    assertEquals(3, made.get("nextRuns").size());
    assertEquals(made.get("nextRuns"), client.getOk("timers/q/s").get("nextRuns"));
    assertEquals("0 0 1 1 *", fields(client.getOk("timers/q").get("rows").get(0), "cron"));
    assertFalse(client.getOk("timers/q/t").has("cron"));

    assertEquals("true", fields(client.delete("resources/queues/q").ok(), "deleted"));
    assertEquals("t", each(client.getOk("timers/q").get("rows"), "timerKey"));
    assertEquals(1, cell.rows(client, "attributes LIKE '{\"schedules\":0,%'"));
    assertEquals("true", fields(client.delete("system/state").ok(), "complete"));
    assertEquals(0, cell.rows(client, "true"));
  }

  @Test
  void aScheduleOfAnEncryptedQueueRunsAgainAndAgainAlsoInTheNextTerm() {
    wire.configure("q", "{\"encryptionEnabled\":true}");
    var minutely = yearly("s", ",'cron':'* * * * *','headers':{'pin':'secret'}");
    var promise = client.postOk("transaction", "{'operations':[],'timers':[" + minutely + "]}");
    HOST.skip(cell.engine, Duration.ofMinutes(1));
    var first = take(1).getFirst().json();
    cell.reload();
    HOST.skip(cell.engine, Duration.ofMinutes(1));
    var second = take(1).getFirst().json();

    var planned = Instant.parse(first.at("/headers/queen-scheduled-at").asString());
    assertFalse(planned.isBefore(Instant.parse(promise.at("/results/0/deliverAt").asString())));
    assertEquals("x s:" + planned, fields(first, "data", "transactionId"));
    assertEquals("x secret", fields(second, "data") + " " + second.at("/headers/pin").asString());
    assertNotEquals(first.get("transactionId"), second.get("transactionId"));
    assertEquals(0, cell.rows(client, "position('secret' IN attributes) > 0"));
    client.delete("timers/q/s").ok();
  }

  @Test
  void queuesAndTheirTimersAreListedNextDueFirst() {
    timers(schedule("a", 900_000, "x"), schedule("b:1", 700_000, "x"), schedule("c", 800_000, "x"));
    timers(schedule("d", 600_000, "x").replace("'q'", "'sooner'"));
    var queues = client.getOk("timers").get("queues");
    assertEquals("sooner q", each(queues, "queue"));
    assertEquals("1 3", each(queues, "timers"));
    assertEquals(0, cell.tenant().getOk("timers").get("queues").size());
    var first = client.getOk("timers/q?order=due&limit=1");
    var rest = client.getOk("timers/q?order=due&after=" + fields(first, "nextAfter"));
    assertEquals("b:1", each(first.get("rows"), "timerKey"));
    assertEquals("c a", each(rest.get("rows"), "timerKey"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'delaySeconds':5",
        "'messageId':'x'",
        "'_x':1",
        "'tenant':'x'",
        "'partition':''",
        "'payload':{}",
        "'payload':'?'",
        "'txn':null",
        "'delayMs':null",
        "'op':'fire'",
        "'cron':''",
        "'cron':5",
        "'cron':'* * * *'",
        "'cron':'61 * * * *'",
        "'cron':'0 0 30 2 *'",
        "'cron':'* * * * *','timeZone':'+01:00'",
        "'cron':'* * * * *','missed':'all'",
        "'cron':'* * * * *','overlap':true",
        "'cron':'* * * * *','jitterSeconds':86401",
        "'cron':'* * * * *','jitterSeconds':-1",
        "'timerKey':'first'"
      })
  void aWrongOperationRefusesTheWholeCall(String wrong) {
    var body =
        "["
            + schedule("first", 600_000, "x")
            + ","
            + schedule("t", 0, "y", new byte[1], "," + wrong)
            + "]";
    assertEquals("400 timers_bad_request", error(client.send("POST", "timers", body)));
    assertEquals(0, cell.rows(client, "true"));
  }
}
