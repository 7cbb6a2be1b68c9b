package dev.queencell.broker.spool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.WireNeighbour;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the spool, which buffers pushes on disk, through an outage and recovery of PostgreSQL. */
@Timeout(180)
class SpoolIT {
  private static final UUID ANN = UUID.fromString("aaaaaaaa-0000-4000-8000-000000000001");
  private static final UUID BOB = UUID.fromString("bbbbbbbb-0000-4000-8000-000000000002");

  /** Longer than the time after which requests with a commit in doubt fail. */
  private static final Duration DOUBT_DEADLINE = Duration.ofSeconds(60);

  private static final int PRODUCERS = 8;

  private static PostgresServer postgres;
  private static int databases;

  private final SkippingHost host = new SkippingHost();
  @TempDir Path directory;
  private OwnerEngine engine;
  private ApiFixture api;
  private ApiClient ann;
  private ApiClient bob;
  private WireNeighbour neighbour;

  @BeforeAll
  static void startPostgres() throws SQLException {
    postgres = PostgresServer.durable();
    BrokerDatabase.migrate(postgres.dataSource("template1"));
  }

  @AfterAll
  static void stopPostgres() {
    postgres.close();
  }

  @BeforeEach
  void start() throws SQLException {
    var database = "spool" + databases++;
    try (var connection = postgres.dataSource("postgres").getConnection();
        var statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE " + database);
    }
    engine = open(database);
    Await.until("the engine owns its database", () -> engine.role() == Engine.Role.OWNER);
    api = new ApiFixture(engine, new GatesFixture(engine, directory));
    ann = api.as(ANN);
    bob = api.as(BOB);
    neighbour = WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
  }

  @AfterEach
  void end() {
    neighbour.check(api);
    engine.close();
    api.close();
  }

  private OwnerEngine open(String database) {
    return OwnerEngine.open(
        new EngineSetup(
                new Database(
                    new DatabaseAddress(
                        postgres.jdbcUrl(database), PostgresServer.USER, postgres.password())),
                ApiFixture.OWN_URL,
                1 << 20,
                1 << 20)
            .with(host)
            .config());
  }

  private void crash() {
    postgres.kill9();
    Await.until("the owner has noticed", () -> engine.role() == Engine.Role.LOADING);
  }

  private void comeBack() {
    postgres.start();
    Await.until("all is replayed", DOUBT_DEADLINE, () -> pending() == 0);
  }

  /**
   * Pushes under a plan of two queues; returns the status of the item, or the code of a refusal.
   */
  private String pushCapped(String queue) {
    return pushUnder(PlanHeaders.QUEUES_MAX, queue);
  }

  /** Pushes under a limit of 2; returns the item's status, or the code of the refusal. */
  private String pushUnder(String limitHeader, String queue) {
    var body = "{\"items\":[{\"queue\":\"%s\",\"payload\":1}]}".formatted(queue);
    var json = ann.with(limitHeader, "2").post("push", body).json();
    return json.at(json.isArray() ? "/0/status" : "/code").asString();
  }

  @Test
  void theCapOnQueuesHoldsForWhatIsSpooled() {
    assertEquals("queued", pushCapped("a"));
    assertEquals(200, api.post("system/maintenance", "{\"enabled\":true}").status());
    assertEquals("buffered", pushCapped("b"));
    assertEquals("quota_exceeded", pushCapped("c"));
    assertEquals(200, api.post("system/maintenance", "{\"enabled\":false}").status());
    Await.until("all is replayed", () -> pending() == 0);
    assertEquals("quota_exceeded", pushCapped("c"));

    crash();
    var statuses = List.of(pushCapped("a"), pushCapped("b"), pushCapped("c"), pushCapped("a"));
    comeBack();
    assertEquals(List.of("buffered", "buffered", "failed", "buffered"), statuses);
  }

  @Test
  void aTenantThatHasUsedUpItsStorageSpoolsNothing() {
    Supplier<String> push = () -> pushUnder(PlanHeaders.RETAINED_BYTES_MAX, "a");
    Await.until("the quota is used up", () -> push.get().equals("storage_quota_exceeded"));
    crash();
    var withoutDatabase = push.get();
    comeBack();
    assertEquals("storage_quota_exceeded", withoutDatabase);
  }

  @Test
  void aLoweredCapRefusesNoQueueThatExists() {
    var queues = List.of("a", "b", "c");
    queues.forEach(queue -> ann.push(queue, "p", "before the cap"));
    assertEquals(200, api.post("system/maintenance", "{\"enabled\":true}").status());
    var paused = queues.stream().map(this::pushCapped).toList();
    assertEquals(200, api.post("system/maintenance", "{\"enabled\":false}").status());
    assertEquals(List.of("buffered", "buffered", "buffered"), paused);
    Await.until("all is replayed", () -> pending() == 0);
    ann.push("d", "p", "before the cap");

    crash();
    var statuses = Stream.of("a", "b", "c", "new", "d").map(this::pushCapped).toList();
    comeBack();
    assertEquals(List.of("buffered", "buffered", "buffered", "failed", "buffered"), statuses);
  }

  @Test
  void aSpooledDelayIsStoredAlsoWhereAPushWouldBeRefused() {
    ann.postOk("configure", "{'queue':'q','options':{'delivery':'span'}}");
    assertEquals(200, api.post("system/maintenance", "{\"enabled\":true}").status());
    var item = "{'queue':'q','payload':1,'delaySeconds':3600}";
    var spooled = ann.postOk("push", "{'items':[" + item + "," + item + "]}");
    assertEquals(200, api.post("system/maintenance", "{\"enabled\":false}").status());
    assertEquals("buffered", status(spooled));
    Await.until("all is replayed", () -> pending() == 0);
    assertEquals(2, ann.getOk("resources/queues/q").at("/totals/total").intValue());
  }

  private int pending() {
    return api.get("status/buffers").json().get("pending").intValue();
  }

  private static String status(JsonNode rows) {
    return rows.get(0).get("status").stringValue();
  }

  @Test
  void whatIsPushedDuringAnOutageIsStoredInOrderWhenItEnds() {
    assertEquals("queued", status(ann.push("q", "p", "before")));
    crash();
    for (int i = 0; i < 20; i++) {
      assertEquals("buffered", status(ann.push("q", "p", "a" + i)));
      assertEquals("buffered", status(bob.push("q", "p", "b" + i)));
    }
    assertEquals(40, pending());
    var waiting =
        CompletableFuture.supplyAsync(() -> ann.get("pop/queue/q"), Thread::startVirtualThread);
    Await.until(
        "the pop has waited for long enough",
        () -> {
          host.skip(engine, Duration.ofSeconds(1));
          return waiting.isDone();
        });
    var pop = waiting.join();
    assertEquals(503, pop.status());
    assertNotNull(pop.header("Retry-After"));

    comeBack();
    assertEquals("queued", status(ann.push("q", "p", "after")));
    var expected = new ArrayList<>(List.of("before"));
    for (int i = 0; i < 20; i++) {
      expected.add("a" + i);
    }
    expected.add("after");
    assertEquals(expected, Message.texts(ann.pop("q", "batch=100")));
    var bobs = bob.pop("q", "batch=100");
    assertEquals(20, bobs.size());
    assertEquals("b0", bobs.getFirst().text());
    assertEquals("b0", bobs.getFirst().transactionId());
  }

  @Test
  void theIdsThatWereReturnedAreTheIdsThatAreDelivered() {
    crash();
    var body = "{\"items\":[{\"queue\":\"q\",\"payload\":\"nameless\"}]}";
    var row = ann.post("push", body).json().get(0);
    assertEquals("buffered", row.get("status").stringValue());
    comeBack();
    var message = ann.pop("q", "batch=10").getFirst();
    assertEquals(row.get("message_id"), message.json().get("id"));
    assertEquals(row.get("transaction_id"), message.json().get("transactionId"));
  }

  @Test
  void anOperatorRequeuesTheFailedRecordsOfAnEarlierRelease() throws IOException {
    for (var position : List.of("100", "8")) {
      var record = new SpoolRecord(ANN, SpoolTest.item(position)).encode(PayloadCipher.NONE);
      Files.write(
          directory.resolve("failed/0000000000000000.spool-" + position + ".record"),
          Arrays.copyOfRange(record, SpoolRecord.HEADER_BYTES, record.length));
    }
    assertEquals(2, buffers(api).get("failed").intValue());
    var response = bob.post("system/spool/requeue", "").json();
    assertEquals("{\"requeued\":2,\"failed\":0}", response.toString());
    Await.until("all is replayed", () -> pending() == 0);
    assertEquals(List.of("8", "100"), Message.texts(ann.pop("q", "batch=10")));
    assertEquals(List.of(), bob.pop("q", "batch=10"));
  }

  @Test
  void duplicatesAreDecidedWhenTheyAreReplayed() {
    ann.push("q", "p", "twice");
    crash();
    assertEquals("buffered", status(ann.push("q", "p", "twice")));
    assertEquals("buffered", status(ann.push("q", "p", "once", "once")));
    comeBack();
    assertEquals(List.of("twice", "once"), Message.texts(ann.pop("q", "batch=10")));
  }

  /** More than one replayed push long, so that the replay is under way when the push comes. */
  @Test
  void aPushToAPartitionWaitsBehindWhatIsSpooledOfIt() {
    crash();
    var expected = new ArrayList<String>();
    for (int i = 0; i < 30; i++) {
      var texts = new ArrayList<String>();
      for (int j = 0; j < 100; j++) {
        texts.add("%04d".formatted(i * 100 + j));
      }
      ann.push("q", "p", texts.toArray(String[]::new));
      expected.addAll(texts);
    }
    postgres.start();
    Await.until("the engine owns again", () -> engine.role() == Engine.Role.OWNER);
    ann.push("q", "p", "last");
    expected.add("last");
    Await.until("all is replayed", () -> pending() == 0);
    assertEquals(expected, Message.texts(ann.pop("q", "batch=5000")));
  }

  /**
   * Producers go on through a crash that lasts longer than doubts are kept. What was sent when the
   * session died may or may not have been committed; it is spooled, and must still come once.
   */
  @Test
  void aCommitInDoubtDoesNotBecomeTwoMessages() throws Exception {
    var responded = ConcurrentHashMap.<String>newKeySet();
    var failed = new AtomicInteger();
    var producing = new AtomicBoolean(true);
    var bufferedBy = ConcurrentHashMap.<Integer>newKeySet();
    var threads = new ArrayList<Thread>();
    for (int producer = 0; producer < PRODUCERS; producer++) {
      int number = producer;
      threads.add(
          Thread.ofVirtual()
              .start(() -> {
                for (int i = 0; producing.get(); i++) {
                  var text = "%d-%06d".formatted(number, i);
                  var status = status(ann.push("q", "p" + number, text));
                  if (status.equals("failed")) {
                    failed.incrementAndGet();
                  } else {
                    responded.add(text);
                  }
                  if (status.equals("buffered")) {
                    bufferedBy.add(number);
                  }
                }
              }));
    }
    Await.until("some are stored", () -> responded.size() > 500);
    crash();
    host.skip(engine, Duration.ofSeconds(26));
    // Each tenant had a push in flight at the crash: its first push that is reported as buffered.
    Await.until("everybody was told", DOUBT_DEADLINE, () -> bufferedBy.size() == PRODUCERS);
    producing.set(false);
    for (var thread : threads) {
      thread.join();
    }
    assertEquals(0, failed.get(), "nothing with an id of its own fails");
    comeBack();

    Map<String, List<String>> byPartition = new HashMap<>();
    List<String> all = Collections.synchronizedList(new ArrayList<>());
    for (var messages = pop(); !messages.isEmpty(); messages = pop()) {
      for (var message : messages) {
        all.add(message.text());
        byPartition
            .computeIfAbsent(message.partitionId(), key -> new ArrayList<>())
            .add(message.text());
      }
    }
    assertEquals(Set.copyOf(responded), Set.copyOf(all));
    assertEquals(responded.size(), all.size(), "each exactly once");
    byPartition.values().forEach(texts -> assertEquals(texts.stream().sorted().toList(), texts));
  }

  private List<Message> pop() {
    return ann.pop("q", "batch=5000&partitions=0&autoAck=true&subscriptionMode=all");
  }

  @Test
  void aStandbyHandsWhatItSpooledToTheOwner(@TempDir Path otherDirectory) {
    var deposed = new FixtureEngine();
    deposed.role = Engine.Role.LOADING;
    try (var other = new ApiFixture(deposed, new GatesFixture(deposed, otherDirectory))) {
      var client = other.as(ANN);
      assertEquals("buffered", status(client.push("q", "p", "kept by the deposed")));
      assertEquals(1, buffers(other).get("pending").intValue());
      deposed.ownerUrl = "http://127.0.0.1:" + api.port();
      deposed.role = Engine.Role.STANDBY;
      Await.until("it is handed over", () -> buffers(other).get("pending").intValue() == 0);
    }
    assertTrue(deposed.asked.isEmpty());
    assertEquals(List.of("kept by the deposed"), Message.texts(ann.pop("q", "batch=10")));
    assertEquals(List.of(), bob.pop("q", "batch=10"));
  }

  @Test
  void aStandbyHandsAPushOnOnlyBehindWhatItSpooledOfThePartition(@TempDir Path otherDirectory) {
    var deposed = new FixtureEngine();
    deposed.role = Engine.Role.LOADING;
    try (var other = new ApiFixture(deposed, new GatesFixture(deposed, otherDirectory))) {
      var client = other.as(ANN);
      for (int i = 0; i < 50; i++) {
        client.push("q", "p", "a" + i);
      }
      deposed.ownerUrl = "http://127.0.0.1:" + api.port();
      deposed.role = Engine.Role.STANDBY;
      client.push("q", "p", "behind them");
      assertEquals(0, buffers(other).get("pending").intValue());
    }
    var texts = Message.texts(ann.pop("q", "batch=1000"));
    assertEquals(51, texts.size());
    assertEquals("behind them", texts.getLast());
  }

  @Test
  void withoutTheDatabaseAndWithAFullSpoolTheRowsSaySo(@TempDir Path otherDirectory) {
    var away = new FixtureEngine();
    away.role = Engine.Role.LOADING;
    var full = new SpoolConfig(otherDirectory, 0, 10, 10, 10);
    try (var other = new ApiFixture(away, new GatesFixture(away, full))) {
      var rows = other.as(ANN).push("q", "p", "1", "2");
      assertEquals(2, rows.size());
      assertEquals("failed", status(rows));
    }
  }

  private static JsonNode buffers(ApiFixture of) {
    return of.get("status/buffers").json();
  }

  @Test
  void recordsOfSomebodyElseAreRefusedByTheOwner() {
    var response = bob.post("/internal/api/spool", "nothing of the kind");
    assertEquals(400, response.status());
    assertEquals(
        Json.mapper().readTree("{\"error\":\"bad body: a record is truncated\"}"), response.json());
  }
}
