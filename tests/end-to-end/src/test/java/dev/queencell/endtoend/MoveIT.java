package dev.queencell.endtoend;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests moving clusters between three cells. "left" and "right" have each other's encryption keys;
 * "bench" has none. One test adds a cell with a queue key.
 */
class MoveIT {
  private static final Duration DEADLINE = Duration.ofMinutes(3);
  private static final int MESSAGES_BETWEEN_MOVES = 50;
  private static final String EPOCH = "SELECT epoch FROM queen.owner";
  private static final String KEY = "ab".repeat(32);
  private static final String OTHER_KEY = "cd".repeat(32);
  private static final Map<String, Integer> PORTS =
      Map.of("left", Ports.free(), "right", Ports.free());

  @TempDir static Path folder;
  private static CellProcesses cell;
  private static JavaProcess left;
  private static JavaProcess right;

  @BeforeAll
  static void start() {
    var proxySettings = new HashMap<>(CellProcesses.SHARED_HOST);
    proxySettings.put("QUEENCELL_PROXY_TARGETS", "trusted");
    cell = new CellProcesses(folder, proxySettings, Map.of("QUEEN_PROXY_JWT_SECRET", KEY));
    for (var name : PORTS.keySet()) {
      sql("postgres", "CREATE DATABASE \"" + name + '"');
      cell.tenantCommand("cell %s http://127.0.0.1:%d".formatted(name, PORTS.get(name)));
    }
    startLeft();
    startRight();
  }

  private static void startLeft() {
    left = broker("left", KEY, OTHER_KEY);
  }

  private static void startRight() {
    right = broker("right", OTHER_KEY, KEY);
  }

  private static JavaProcess broker(String name, String key, String formerKey) {
    return cell.startBroker(
        PORTS.get(name),
        name,
        Map.of(
            "QUEEN_ENCRYPTION_KEY",
            key,
            "QUEENCELL_ENCRYPTION_KEYS_FORMER",
            formerKey,
            "FILE_BUFFER_DIR",
            folder.resolve(name).toString()));
  }

  @AfterAll
  static void stop() {
    cell.close();
  }

  /** The number that a statement gives, or 0. */
  private static long sql(String database, String text) {
    try (var session = cell.messages.dataSource(database).getConnection();
        var statement = session.createStatement()) {
      return statement.execute(text) && statement.getResultSet().next()
          ? statement.getResultSet().getLong(1)
          : 0;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String tenantOf(String cluster) {
    return cell.control("GET", "/api/cp/clusters/" + cluster, "")
        .get("broker_tenant_uuid")
        .asString();
  }

  /** The end of a query for a cluster's rows of a table. */
  private static String rowsOf(String cluster, String table) {
    return " FROM queen.%s WHERE tenant = '%s'".formatted(table, tenantOf(cluster));
  }

  private static long queuesAt(String database, String cluster) {
    return sql(database, "SELECT count(*)" + rowsOf(cluster, "queues"));
  }

  /** The body of a broker's response to a request that must succeed. */
  private static byte[] ask(String broker, String method, String path, byte[] body) {
    try (var client = new ApiClient(PORTS.get(broker))) {
      return client
          .sendRaw(method, path, BodyPublishers.ofByteArray(body))
          .expect(200)
          .raw()
          .body();
    }
  }

  private static void move(String cluster, String to) {
    assertEquals(
        "0 %s is on cell %s".formatted(cluster, to),
        cell.tenantCommand("move " + cluster + " " + to));
  }

  private static void assertStays(String words, String why) {
    var said = cell.tenantCommand("move " + words);
    assertTrue(said.startsWith("1 ") && said.contains(why), said);
  }

  /** Two of these fill one COPY at the target. */
  private static String largeText() {
    var bytes = new byte[300_000];
    ThreadLocalRandom.current().nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  private static JsonNode pop(ApiClient tenant) {
    return tenant.getOk("pop/queue/orders?batch=1").at("/messages/0");
  }

  private static void acknowledge(ApiClient tenant, JsonNode message, String status) {
    var body =
        ((ObjectNode) message)
            .deepCopy()
            .retain("transactionId", "partitionId", "leaseId")
            .put("status", status);
    var response = tenant.postOk("ack", body.toString());
    assertTrue(response.findValue("success").asBoolean(), response::toString);
  }

  @Test
  void aTargetGetsEachJobOnceAndInOrderThroughMoves() throws IOException {
    var called = new CopyOnWriteArrayList<String>();
    var endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    endpoint.createContext(
        "/",
        call -> {
          try (call) {
            called.add(JsonMapper.shared().readTree(call.getRequestBody()).asString());
            call.sendResponseHeaders(204, -1);
          }
        });
    endpoint.start();
    var tenant = cell.newTenant("called", "left");
    var pushed = new ArrayList<String>();
    var hasMoved = new AtomicBoolean();
    try {
      tenant.postOk("configure", "{'queue':'jobs','options':{'delivery':'ordered'}}");
      var target =
          Map.of(
              "url",
              "http://127.0.0.1:" + endpoint.getAddress().getPort(),
              "secrets",
              List.of("whsec_" + KEY));
      tenant
          .send(
              "PUT",
              "/api/v1/resources/queues/jobs/target",
              JsonMapper.shared().writeValueAsString(target))
          .ok();
      var pushing =
          CompletableFuture.runAsync(() -> {
            while (!hasMoved.get()) {
              pushed.add("job" + pushed.size());
              tenant.push("jobs", "p", pushed.getLast());
            }
          });
      for (var to : List.of("right", "left", "right")) {
        int before = called.size();
        Await.until("the target is called", () -> called.size() > before + MESSAGES_BETWEEN_MOVES);
        move("called", to);
      }
      hasMoved.set(true);
      pushing.join();

      Await.until("the last job has come", () -> called.contains(pushed.getLast()));
      assertEquals(pushed, called);
    } finally {
      hasMoved.set(true);
      endpoint.stop(0);
    }
  }

  @Test
  void leasesKeysDeadLettersAndSealedPayloadsComeAlong() {
    var neighbour = cell.newTenant("neighbour", "right");
    neighbour.push("orders", "p", "of the neighbour");
    neighbour.postOk("ephemeral/push", "{'queue':'e','messages':[{'payload':7}]}");
    var acme = cell.newTenant("acme", "left");
    acme.postOk(
        "configure",
        "{'queue':'orders','options':{'encryptionEnabled':true,'leaseTime':600,'dedupWindowSeconds':3600,'retentionEnabled':true,'retentionSeconds':3600}}");
    List.of("done", "dead", "leased", "unread").forEach(text -> acme.push("orders", "p", text));
    acknowledge(acme, pop(acme), "completed");
    acknowledge(acme, pop(acme), "dlq");
    var leased = pop(acme);
    acme.postOk(
        "configure",
        "{'queue':'jobs','options':{'delivery':'shared','partitionRate':3,'partitionRateSeconds':3600}}");
    List.of("held", "done", "third", "beyond the rate")
        .forEach(text -> acme.push("jobs", "p", text));
    var jobs = acme.getOk("pop/queue/jobs?batch=2").get("messages");
    acknowledge(acme, jobs.get(1), "completed");
    acme.push("mixed", "Default", "first");
    acme.getOk("pop/queue/mixed?autoAck=true&defaultDelivery=jobs");
    acme.getOk("pop/queue/mixed?autoAck=true&consumerGroup=log");
    acme.postOk("push", "{'items':[{'queue':'mixed','payload':'later','delaySeconds':3600}]}");
    acme.push("mixed", "Default", "now");
    var files = Stream.generate(MoveIT::largeText).limit(4).toList();
    for (var text : files) {
      acme.postOk("push", "{'items':[{'queue':'files','payload':'%s'}]}".formatted(text));
    }

    var epochs = List.of(sql("left", EPOCH), sql("right", EPOCH));
    for (var to : List.of("right", "left", "right")) {
      move("acme", to);
    }

    assertEquals(epochs, List.of(sql("left", EPOCH), sql("right", EPOCH)), "no term has ended");
    assertTrue(pop(acme).isMissingNode(), "the lease holds");
    acknowledge(acme, leased, "completed");
    assertEquals(files, acme.take("files"));
    assertEquals(List.of("third"), acme.take("jobs"));
    acknowledge(acme, jobs.get(0), "completed");
    assertEquals(List.of("now"), acme.take("mixed"));
    assertEquals(204, acme.get("pop/queue/mixed?consumerGroup=log").status(), "a span waits");
    assertEquals("duplicate", acme.push("orders", "p", "done").at("/0/status").asString());
    assertEquals("queued", acme.push("orders", "p", "new").at("/0/status").asString());
    assertEquals(List.of("unread", "new"), acme.take("orders"));
    assertEquals("dead", acme.getOk("dlq?queue=orders").at("/messages/0/data").asString());
    assertEquals(List.of("of the neighbour"), neighbour.take("orders"));
    assertEquals(7, neighbour.getOk("ephemeral/pop?queue=e").at("/messages/0/payload").asInt());
  }

  @Test
  void aClusterIsServedWhileItsSegmentsAreCopiedAndArrivesAsItIsAfterwards() throws SQLException {
    var tenant = cell.newTenant("served", "left");
    tenant.postOk("configure", "{'queue':'orders','options':{'dedupWindowSeconds':3600}}");
    List.of("orders", "purged", "deleted").forEach(queue -> tenant.push(queue, "p", "ahead"));
    long highest = sql("right", "SELECT coalesce(max(partition_id), 0) FROM queen.segments");
    try (var session = cell.messages.dataSource("right").getConnection();
        var statement = session.createStatement()) {
      statement.execute("BEGIN; LOCK queen.segments_0 IN SHARE MODE");
      cell.control("POST", "/api/cp/clusters/served/move", "{\"cell\":\"right\"}");
      awaitWaiterFor("right", "segments_0");
      assertEquals("queued", tenant.push("orders", "p", "meanwhile").at("/0/status").asString());
      assertEquals("queued", tenant.push("created", "p", "meanwhile").at("/0/status").asString());
      tenant.postOk("purge", "{'queue':'purged'}");
      assertEquals("queued", tenant.push("purged", "p", "meanwhile").at("/0/status").asString());
      tenant.send("DELETE", "resources/queues/deleted", "").ok();
    }
    Await.value("the move ends", DEADLINE, () -> stateOfMove("served"), "done"::equals);

    assertEquals("duplicate", tenant.push("orders", "p", "ahead").at("/0/status").asString());
    assertEquals("duplicate", tenant.push("orders", "p", "meanwhile").at("/0/status").asString());
    assertEquals(List.of("ahead", "meanwhile"), tenant.take("orders"));
    assertEquals(List.of("meanwhile"), tenant.take("created"));
    assertEquals(List.of("meanwhile"), tenant.take("purged"));
    assertEquals(3, queuesAt("right", "served"));
    Await.value(
        "the purged and the deleted segment go",
        DEADLINE,
        () -> sql("right", "SELECT count(*) FROM queen.segments WHERE partition_id > " + highest),
        segments -> segments == 4);
  }

  @Test
  void newTablesAreMovedAndDeletedWithTheirTenantInPagesOfPartitions() {
    var scratch =
        Map.of(
            "scratch_t",
            "SELECT tenant FROM queen.queues q",
            "scratch_q",
            "SELECT id AS queue_id FROM queen.queues q",
            "scratch_p",
            "SELECT p.id AS partition_id FROM queen.partitions p JOIN queen.queues q ON q.id ="
                + " p.queue_id");
    var wide = cell.newTenant("wide", "left");
    wide.postOk("configure", "{'queue':'orders','options':{'leaseTime':600}}");
    var item = "{'queue':'orders','partition':'p%d','transactionId':'t','payload':1}";
    wide.postOk(
        "push",
        IntStream.range(0, 2_100)
            .mapToObj(item::formatted)
            .collect(Collectors.joining(",", "{'items':[", "]}")));
    var onLastPage = wide.getOk("pop/queue/orders/partition/p999").at("/messages/0");
    wide.send("PUT", "kv/ns/key", "{'value':1,'forever':true}").ok();
    var beside = cell.newTenant("beside", "right");
    beside.push("orders", "p", "kept");
    var create = "CREATE TABLE queen.%s AS %s WHERE tenant = '%s'";
    scratch.forEach((table, rows) -> {
      sql("left", create.formatted(table, rows, tenantOf("wide")));
      sql("right", create.formatted(table, rows, tenantOf("beside")));
    });
    try {
      move("wide", "right");

      acknowledge(wide, onLastPage, "completed");
      assertEquals(
          "duplicate",
          wide.postOk("push", "{'items':[" + item.formatted(998) + "]}")
              .findValue("status")
              .asString());
      scratch.forEach((table, rows) -> {
        awaitRows("right", table, rows, tenantOf("wide"), tenantOf("beside"));
        awaitRows("left", table, rows);
      });

      var entries = "SELECT count(*)" + rowsOf("wide", "entries");
      var said = cell.tenantCommand("purge wide --yes");

      assertTrue(said.startsWith("0 ") && said.contains("2100"), said);
      scratch.forEach((table, rows) -> awaitRows("right", table, rows, tenantOf("beside")));
      assertEquals(0, sql("right", entries));
      assertEquals(List.of("kept"), beside.take("orders"));
    } finally {
      PORTS
          .keySet()
          .forEach(
              name -> sql(name, "DROP TABLE queen." + String.join(", queen.", scratch.keySet())));
    }
  }

  /** Waits until a table has exactly the rows that a query gives for some tenants. */
  private static void awaitRows(String database, String table, String query, String... tenants) {
    var differences =
        """
        WITH wanted AS (%2$s WHERE tenant = ANY ('{%3$s}'))
        SELECT count(*) FROM ((TABLE queen.%1$s EXCEPT ALL TABLE wanted) UNION ALL (TABLE wanted EXCEPT ALL TABLE queen.%1$s)) t\
        """
            .formatted(table, query, String.join(",", tenants));
    Await.value(table + " at " + database, () -> sql(database, differences), rows -> rows == 0);
  }

  private static String stateOfMove(String cluster) {
    return cell.control("GET", "/api/cp/clusters/" + cluster + "/move", "").get("state").asString();
  }

  private static void awaitWaiterFor(String database, String table) {
    var waiters =
        """
        SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid)
        WHERE NOT granted AND relation = 'queen.%s'::regclass AND application_name = 'queencell-move'\
        """
            .formatted(table);
    Await.until("the move stands", DEADLINE, () -> sql(database, waiters) > 0);
  }

  @Test
  void pagedOutPartitionsComeAlongInTheMiddleOfAReplay() {
    var tenant = cell.newTenant("entities", "left");
    var items =
        IntStream.range(0, 1_500)
            .mapToObj(
                "{'queue':'orders','partition':'o%d','transactionId':'t','payload':1}"::formatted)
            .toList();
    var pop = "/api/v1/pop/queue/orders?batch=100&partitions=100&autoAck=true";
    for (var some : items.stream().gather(Gatherers.windowFixed(100)).toList()) {
      tenant.postOk("push", "{'items':" + some + "}");
      tenant.getOk(pop);
    }
    var replay = pop + "&consumerGroup=audit&subscriptionMode=all";
    var replayed =
        new ArrayList<>(tenant.getOk(replay).path("messages").findValuesAsString("partition"));

    move("entities", "right");
    assertTrue(sql("right", "SELECT count(paged_epoch) FROM queen.partitions") > 0);
    Stream.generate(() -> tenant.getOk(replay).path("messages").findValuesAsString("partition"))
        .takeWhile(some -> !some.isEmpty())
        .forEach(replayed::addAll);
    assertEquals(
        List.of(items.size(), items.size()), List.of(replayed.size(), Set.copyOf(replayed).size()));
    assertEquals(
        "duplicate",
        tenant.postOk("push", "{'items':[" + items.getFirst() + "]}").at("/0/status").asString());
  }

  @Test
  void deferredJobsOfPagedOutPartitionsComeAlong() {
    int jobs = 1_300;
    var tenant = cell.newTenant("reminders", "left");
    var seek = "/api/v1/consumer-groups/mail/queues/later/seek";
    var depth = "/api/v1/resources/queues/later/depth?partitionLimit=1";
    var pagedRows = "SELECT count(paged_deferred_rows) FROM queen.partitions";
    tenant.postOk("configure", "{'queue':'later','options':{'delivery':'shared'}}");
    var items =
        IntStream.range(0, jobs)
            .mapToObj(
                "{'queue':'later','partition':'o%d','delaySeconds':3600,'payload':1}"::formatted);
    items
        .gather(Gatherers.windowFixed(100))
        .forEach(some -> tenant.postOk("push", "{'items':" + some + "}"));
    tenant.postOk(seek, "{'toEnd':true}");
    tenant.postOk(seek, "{'timestamp':'2020-01-01T00:00:00Z'}");
    Await.until("all jobs are deferred", () -> tenant.getOk(depth).get("ready").intValue() == 0);

    move("reminders", "right");
    assertTrue(sql("right", pagedRows) > 0);
    // A seek to a time keeps the jobs, and counts them anew from their rows.
    tenant.postOk(seek, "{'timestamp':'%s'}".formatted(Instant.now()));
    assertEquals(jobs, tenant.getOk("consumer-groups").at("/0/waitingMessages").intValue());
    tenant.postOk(seek, "{'toEnd':true}");
    assertEquals(0, tenant.getOk(depth).get("pending").intValue());
    Await.until("the jobs' rows are deleted", () -> sql("right", pagedRows) == 0);
  }

  @Test
  void keysTimersAndStreamStateComeAlong() {
    var tenant = cell.newTenant("stateful", "left");
    var firing = "/api/cp/cells/left/broker/system/kv-timers";
    cell.control("POST", firing, "{\"timersFire\":false}");
    tenant.postOk(
        "timers",
        "{'operations':[{'op':'schedule','queue':'due','timerKey':'k','delayMs':1,'txn':'t','payload':'Nw=='}]}");
    tenant.send("PUT", "kv/ns/key", "{'value':'paid','ttlSeconds':3600}").ok();
    var value = tenant.getOk("kv/ns/key");
    List.of("one", "two").forEach(text -> tenant.push("orders", "p", text));
    var query =
        tenant
            .postOk(
                "/streams/v1/queries", "{'name':'sum','source_queue':'orders','config_hash':'h'}")
            .get("query_id");
    Function<JsonNode, String> address =
        message -> "{'query_id':" + query + ",'partition_id':" + message.get("partitionId");
    var leased = pop(tenant);
    tenant.postOk(
        "/streams/v1/cycle",
        address.apply(leased) + ",'state_ops':[{'type':'upsert','key':'a','value':1}]}");
    assertTrue(tenant.getOk("timers/due/k").get("found").asBoolean());
    tenant.postOk(
        "timers",
        "[{'op':'schedule','queue':'due','timerKey':'s','cron':'0 0 29 2"
            + " *','jitterSeconds':600,'payload':'Nw=='}]");
    var schedule = tenant.getOk("timers/due/s");

    move("stateful", "right");

    assertEquals(schedule, tenant.getOk("timers/due/s"));
    assertEquals(1, sql("right", "SELECT count(*) FROM queen.entries WHERE kind = 'schedules'"));
    assertEquals(value, tenant.getOk("kv/ns/key"));
    assertEquals(List.of("7"), tenant.take("due"));
    tenant.postOk(
        "/streams/v1/cycle",
        address.apply(leased) + ",'state_ops':[{'type':'upsert','key':'b','value':2}]}");
    var formerId = leased.get("partitionId");
    var claim =
        tenant.postOk(
            "/streams/v1/claim", "{'query_id':%s,'partition_ids':[%s]}".formatted(query, formerId));
    assertEquals(formerId, claim.at("/partitions/0/partition_id"));
    assertEquals("p", claim.at("/partitions/0/partition").asString());
    acknowledge(tenant, leased, "completed");
    var state = tenant.postOk("/streams/v1/state/get", address.apply(pop(tenant)) + "}");
    assertEquals(List.of("a", "b"), state.findValuesAsString("key"));
    assertEquals(0, sql("left", "SELECT count(*) FROM queen.entries"));
  }

  @Test
  void theSourceForgetsAClusterAndTakesItBackAsItHasBecome() {
    var sums = "entries|entries_bytes|trace_bytes|ephemeral_queues";
    var before = gauges("left", sums);
    var tenant = cell.newTenant("returning", "left");
    var key = "{'value':'%s','ttlSeconds':3600}";
    List.of("changed", "deleted")
        .forEach(name -> tenant.send("PUT", "kv/ns/" + name, key.formatted("old")).ok());
    assertFalse(tenant.getOk("kv/ns/added").get("found").asBoolean());
    tenant.postOk("ephemeral/configure", "{'queue':'old','options':{}}");
    pushAndTrace(tenant, "first");
    assertMovesWithItsInventory("returning", "left", "right");
    assertEquals(before, gauges("left", sums));

    pushAndTrace(tenant, "second");
    tenant.send("DELETE", "kv/ns/deleted", "").ok();
    List.of("changed", "added")
        .forEach(name -> tenant.send("PUT", "kv/ns/" + name, key.formatted("newer")).ok());
    tenant.send("DELETE", "ephemeral/queue/old", "").ok();
    tenant.postOk("ephemeral/configure", "{'queue':'new','options':{}}");
    assertMovesWithItsInventory("returning", "right", "left");

    assertEquals(List.of("new"), tenant.getOk("ephemeral/queues").findValuesAsString("queue"));
    // A conditional write is decided by the writer, from the keys that it has in memory.
    var ifAbsent = "{'value':1,'ttlSeconds':3600,'expect':0}";
    assertFalse(tenant.send("PUT", "kv/ns/added", ifAbsent).ok().get("applied").asBoolean());
    assertTrue(tenant.send("PUT", "kv/ns/deleted", ifAbsent).ok().get("applied").asBoolean());
    assertEquals("newer", tenant.getOk("kv/ns/changed").get("value").asString());
    assertEquals(1, sql("left", "SELECT count(*)" + rowsOf("returning", "entry_spaces")));
    assertEquals(3, sql("left", "SELECT entries" + rowsOf("returning", "entry_spaces")));
  }

  private static void pushAndTrace(ApiClient tenant, String text) {
    tenant.push("orders", "p", text);
    var message = pop(tenant);
    acknowledge(tenant, message, "completed");
    var trace = ((ObjectNode) message).retain("transactionId", "partitionId");
    trace.putObject("data");
    tenant.postOk("traces", trace.toString());
  }

  /** The lines of a broker's metrics page whose names match. */
  private static List<String> gauges(String broker, String names) {
    var gauges =
        new String(ask(broker, "GET", "/metrics/prometheus", new byte[0]), UTF_8)
            .lines()
            .filter(line -> line.matches("queencell_(" + names + ")[ {].*"))
            .toList();
    assertFalse(gauges.isEmpty(), names);
    return gauges;
  }

  private static void assertMovesWithItsInventory(String cluster, String from, String to) {
    var body = "{\"tenants\":[\"%s\"]}".formatted(tenantOf(cluster)).getBytes(UTF_8);
    Function<String, JsonNode> inventory =
        broker ->
            JsonMapper.shared().readTree(ask(broker, "POST", "/internal/api/inventory", body));
    var before = inventory.apply(from);
    assertEquals(
        "0 %s is on cell %s".formatted(cluster, to),
        cell.tenantCommand("move %s %s --drop-ephemeral".formatted(cluster, to)));
    assertEquals(before, inventory.apply(to));
  }

  @Test
  void aClusterThatItsBrokerCannotLoadMovesAway() {
    var tenant = cell.newTenant("absent", "left");
    tenant.push("absent", "p", "kept");
    var options = "UPDATE queen.queues SET options = '%s' WHERE name = 'absent'";
    sql("left", options.formatted("{\"leaseTime\":[]}"));
    move("absent", "right");
    Await.until(
        "the load has failed",
        () -> gauges("right", "unloadable_tenants").getFirst().endsWith(" 1.0"));
    move("absent", "left");
    sql("left", options.formatted("{}"));
    move("absent", "right");
    assertEquals(List.of("kept"), tenant.take("absent"));
  }

  @Test
  void aMoveIsUndoneWhenATermEndsBetweenItsCopies() throws SQLException {
    var tenant = cell.newTenant("between", "left");
    var path = "/api/cp/clusters/between/move";
    tenant.push("orders", "p", "before");
    try (var session = cell.messages.dataSource("right").getConnection();
        var statement = session.createStatement()) {
      statement.execute("BEGIN; LOCK queen.segments_0 IN SHARE MODE");
      cell.control("POST", path, "{\"cell\":\"right\"}");
      awaitWaiterFor("right", "segments_0");
      long epoch = sql("left", EPOCH);
      endSessions("left", "queencell-%");
      Await.until("the next term begins", DEADLINE, () -> sql("left", EPOCH) > epoch);
      tenant.getOk("pop/queue/other");
    }
    Await.value("the move ends", DEADLINE, () -> stateOfMove("between"), "undone"::equals);
    var why = cell.control("GET", path, "").get("undone_because").asString();
    assertTrue(why.contains("a broker has restarted"), why);
    move("between", "right");
    assertEquals(List.of("before"), tenant.take("orders"));
  }

  private static void endSessions(String database, String names) {
    sql(
        database,
        """
        SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
        WHERE datname = current_database() AND application_name LIKE '%s' AND pid <> pg_backend_pid()\
        """
            .formatted(names));
  }

  @Test
  void minutesHoursAndDaysOfHistoryComeAlongOnceAndTheNeighbourKeepsItsOwn() throws SQLException {
    var tenants = new ArrayList<ApiClient>();
    for (var name : List.of("historic", "staying")) {
      var tenant = cell.newTenant(name, "left");
      tenant.postOk("configure", "{'queue':'%s'}".formatted(name));
      // In different slots, where the rows of both tenants have the same ctids.
      for (var table : List.of("queue_minutes", "queue_hours", "queue_days")) {
        sql(
            "left",
            """
            INSERT INTO queen.%s
            SELECT id, floor(extract(epoch FROM now()) / 86400 - 3) * 1440, %s %d
            FROM queen.queues WHERE name = '%s'\
            """
                .formatted(table, "1, ".repeat(QueueCount.SIZE), tenants.size(), name));
      }
      tenants.add(tenant);
    }
    String step;
    byte[] copy;
    try (var session = cell.messages.dataSource("right").getConnection();
        var statement = session.createStatement()) {
      statement.execute("BEGIN; LOCK queen.queue_hours IN SHARE MODE");
      cell.control("POST", "/api/cp/clusters/historic/move", "{\"cell\":\"right\"}");
      awaitWaiterFor("right", "queue_hours");
      assertEquals(1, tenants.getFirst().getOk("resources/queues").get("queues").size());
      long move = sql("right", "SELECT move" + rowsOf("historic", "tenant_moves"));
      step = "?part=history&tenant=%s&move=%d".formatted(tenantOf("historic"), move);
      copy = ask("left", "POST", "/internal/api/moves/export" + step, new byte[0]);
      endSessions("right", "queencell-move");
    }
    Await.value("the move ends", DEADLINE, () -> stateOfMove("historic"), "done"::equals);
    ask("right", "POST", "/internal/api/moves/import" + step, copy);
    for (var tenant : tenants) {
      var history = tenant.getOk("analytics/queue-ops?from=2020-01-01");
      assertEquals(3, history.at("/series/0/pushMessages").asInt(), history::toString);
    }
  }

  @Test
  void aMoveThatWouldLoseSomethingIsRefused() {
    var tenant = cell.newTenant("careful", "left");
    tenant.push("orders", "p", "stored");
    assertStays("careful bench", "lacks an encryption key");
    // The same broker, under an address that its registration does not recognise.
    cell.tenantCommand("cell same http://[::ffff:127.0.0.1]:" + PORTS.get("left"));
    assertStays("careful same", "holds data of the cluster already");

    sql("left", "CREATE TABLE queen.strange (n integer)");
    assertStays("careful right", "queen.strange");
    sql("left", "DROP TABLE queen.strange");

    var pause = "/api/cp/cells/left/broker/system/maintenance";
    cell.control("POST", pause, "{\"enabled\":true}");
    assertEquals("buffered", tenant.push("orders", "p", "spooled").at("/0/status").asString());
    assertStays("careful right", "pushes in its spool");
    // A closed tenant's spooled push can't be stored, and must not hold up another tenant's move.
    var stuck = cell.newTenant("stuck", "left");
    assertEquals("buffered", stuck.push("orders", "p", "deferred").at("/0/status").asString());
    var stepOfStuck = "?move=1&tenant=" + tenantOf("stuck");
    ask("left", "POST", "/internal/api/moves/close" + stepOfStuck, new byte[0]);
    cell.control("POST", pause, "{\"enabled\":false}");

    Await.value(
        "the push is deferred",
        DEADLINE,
        () -> new String(ask("left", "GET", "/api/v1/status/buffers", new byte[0]), UTF_8),
        spool -> spool.contains(tenantOf("stuck")));

    tenant.postOk("ephemeral/configure", "{'queue':'e','options':{}}");
    assertStays("careful right", "--drop-ephemeral");
    assertEquals(
        "0 careful is on cell right", cell.tenantCommand("move careful right --drop-ephemeral"));
    assertEquals("declared", tenant.getOk("ephemeral/queues").at("/queues/0/tier").asString());
    assertEquals(List.of("stored", "spooled"), tenant.take("orders"));
    ask("left", "POST", "/internal/api/moves/reopen" + stepOfStuck, new byte[0]);
    Await.value("the replay", DEADLINE, () -> stuck.take("orders"), List.of("deferred")::equals);
  }

  @Test
  void aQueueKeyHoldsBackOnlyTheClustersThatUseIt() throws Exception {
    int port = Ports.free();
    sql("postgres", "CREATE DATABASE keyed");
    cell.tenantCommand("cell keyed http://127.0.0.1:" + port);
    var spool = folder.resolve("keyed").toString();
    var size = Long.toString(128L << 20);
    cell.startBroker(
        port,
        "keyed",
        Map.of(
            "QUEENCELL_QUEUE_KEY",
            KEY,
            "FILE_BUFFER_DIR",
            spool,
            "QUEENCELL_DATABASE_MAX_BYTES",
            size));
    var plain = cell.newTenant("plain", "keyed");
    plain.push("orders", "p", "readable");
    plain.send("PUT", "kv/ns/key", "{'value':1,'ttlSeconds':3600}").ok();
    assertEquals(1, sql("keyed", "SELECT count(*) FROM queen.entries WHERE value = '1'"));
    var secretive = cell.newTenant("secretive", "keyed");
    var encryption = "{'queue':'orders','options':{'encryptionEnabled':%s}}";
    secretive.postOk("configure", encryption.formatted(true));
    assertStays("secretive bench", "lacks an encryption key");
    secretive.push("orders", "p", "sealed");
    secretive.postOk("configure", encryption.formatted("null"));
    assertStays("secretive bench", "lacks an encryption key");

    secretive.postOk("configure", encryption.formatted(true));
    secretive.postOk(
        "timers",
        "{'operations':[{'op':'schedule','queue':'orders','timerKey':'t','txn':'t','delayMs':3600000,'payload':'MQ=='}]}");
    var sealedTimers = "SELECT count(*) FROM queen.entries WHERE position('authTag' IN value) > 0";
    assertEquals(1, sql("keyed", sealedTimers));

    move("plain", "bench");
    assertEquals(List.of("readable"), plain.take("orders"));
    assertAFullDiskTakesNoTenant("keyed", "http://127.0.0.1:" + port, "plain");
    move("secretive", "right");
    assertEquals(List.of("sealed"), secretive.take("orders"));
  }

  /** Fills the disk of a cell, which then refuses a cluster of another cell and a stranger. */
  private static void assertAFullDiskTakesNoTenant(String full, String url, String cluster)
      throws Exception {
    cell.tenantCommand("cell %s %s --capacity 1000000".formatted(full, url));
    cell.control("PUT", "/api/cp/sign-up", "{\"mode\":\"open\"}");
    assertEquals(200, signUp());
    sql(
        full,
        "CREATE TABLE ballast WITH (fillfactor = 10) AS SELECT repeat(' ', 500) FROM"
            + " generate_series(1, 8000)");
    Await.until(
        "the disk is full", () -> cell.client(url).withBearer("none").getOk("/health").has("disk"));
    assertEquals(409, signUp());
    assertStays(cluster + " " + full, "its disk is nearly full");
    cell.tenantCommand("cell %s %s --capacity 0".formatted(full, url));
  }

  private static int signUp() {
    var proxy = cell.client(cell.proxyUrl()).with("Content-Type", "application/json");
    return proxy.post("/auth/sign-up", "{'email':'new@new.test'}").status();
  }

  /**
   * A lock at the target stops the move in its copy; one at the source stops it behind the switch.
   */
  @ParameterizedTest
  @CsvSource({
    "right, state, undone",
    "right, target, undone",
    "right, nobody, undone",
    "left, source, done"
  })
  void aMoveThatBreaksOffIsUndoneOrFinished(String locked, String killed, String end)
      throws SQLException {
    var tenant = cell.newTenant(killed, "left");
    var path = "/api/cp/clusters/" + killed + "/move";
    Supplier<String> state = () -> stateOfMove(killed);
    tenant.push("orders", "p", "before");
    try (var session = cell.messages.dataSource(locked).getConnection();
        var statement = session.createStatement()) {
      statement.execute("BEGIN; LOCK queen.traces IN SHARE MODE");
      cell.control(
          "POST",
          path,
          "{\"cell\":\"right\",\"max_seconds\":%d}".formatted(killed.equals("nobody") ? 3 : 300));
      if (killed.equals("nobody")) {
        Await.value(
            "the copy is given up", DEADLINE, state, Set.of("discarding", "undone")::contains);
      } else {
        awaitWaiterFor(locked, "traces");
        killAndStart(killed);
      }
    }
    Await.value("the move ends", DEADLINE, state, end::equals);
    assertEquals(0, queuesAt(locked, killed));
    Await.until(
        "what was copied ahead goes",
        DEADLINE,
        () -> sql("right", "SELECT count(*) FROM queen.partitions WHERE queue_id < 0") == 0);
    tenant.push("orders", "p", "after");
    move(killed, "right");
    assertEquals(List.of("before", "after"), tenant.take("orders"));
  }

  @Test
  void aTargetThatHasLostTheArrivalGivesTheClusterBack() {
    var tenant = cell.newTenant("lost", "left");
    tenant.push("orders", "p", "kept");
    sql(
        "right",
        """
        CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN OLD; END';
        CREATE TRIGGER forget BEFORE UPDATE ON queen.tenant_moves FOR EACH ROW
        WHEN (NEW.state = 'arrived') EXECUTE FUNCTION forget()
        """);
    try {
      assertStays("lost right", "has lost the copy");
    } finally {
      sql("right", "DROP FUNCTION forget CASCADE");
    }
    assertEquals(List.of("kept"), tenant.take("orders"));
  }

  private static void killAndStart(String process) {
    switch (process) {
      case "state" -> {
        cell.state.kill9();
        cell.startState();
      }
      case "source" -> {
        left.kill9();
        startLeft();
      }
      default -> {
        right.kill9();
        startRight();
      }
    }
  }
}
