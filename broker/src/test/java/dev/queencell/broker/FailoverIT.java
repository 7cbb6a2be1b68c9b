package dev.queencell.broker;

import static dev.queencell.testsupport.ServerPair.address;
import static dev.queencell.testsupport.ServerPair.sql;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.cell.process.Command;
import dev.queencell.cell.process.ServiceUser;
import dev.queencell.platform.Settings;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.DatabaseAges;
import dev.queencell.platform.sql.Primary;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.PostgresServer;
import dev.queencell.testsupport.ServerPair;
import dev.queencell.testsupport.Signal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests a broker's failover from a PostgreSQL primary to its synchronous standby, under a role
 * without superuser rights.
 */
@Timeout(300)
class FailoverIT {
  private static final UUID TENANT = UUID.randomUUID();
  private static final String JOURNAL =
      " FROM pg_stat_activity WHERE application_name = 'queencell-journal'";

  @TempDir Path folder;
  private final Map<String, String> settings = new HashMap<>();
  private ServerPair servers;
  private OwnerEngine engine;
  private ApiFixture api;
  private WireNeighbour neighbour;

  @BeforeEach
  void start() {
    servers = ServerPair.start();
    settings.putAll(servers.settings("PG"));
    settings.put("PG_IDENTITY_FILE", folder.resolve("identity").toString());
    engine = OwnerEngine.open(BrokerConfig.read(new Settings(settings)).engine());
    api = new ApiFixture(engine, new GatesFixture(engine, folder.resolve("spool")));
    awaitReady(200);
    neighbour = WireNeighbour.beside(api, "q", "p", PopRequest.QUEUE_MODE);
    assertEquals("queued", push("p", "before"));
  }

  @AfterEach
  void stop() {
    api.close();
    engine.close();
    servers.close();
  }

  @Test
  void aPrimaryWithoutItsStandbyIsNoticedAndPushesGoToTheSpool() {
    assertTrue(health().at("/primary/synchronous").booleanValue());
    servers.second().stop();
    awaitReason("no synchronous standby confirms");
    awaitReady(503);
    assertEquals(503, api.get("/health").status());
    assertEquals(200, api.get("/live").status());
    assertEquals("buffered", push("p", "during"));
    var waiting =
        "SELECT string_agg(pid::text, ',') FROM pg_stat_activity WHERE wait_event = 'SyncRep' OR"
            + " wait_event_type = 'Lock'";
    var one = Await.value("one try waits", () -> sql(servers.first(), waiting), FailoverIT::isOne);
    Await.value(
        "the next try waits alone",
        () -> sql(servers.first(), waiting),
        pids -> isOne(pids) && !pids.equals(one));

    servers.second().start();
    assertDelivered("before", "during");
    assertFalse(health().has("reason"));
    ServerPair.set(servers.first(), "synchronous_standby_names", "");
    Await.until("health warns", () -> health().has("warning"));
  }

  private static boolean isOne(String pids) {
    return pids != null && !pids.contains(",");
  }

  @Test
  void aCancelledWaitForTheStandbyIsNotConfirmedAsStored() {
    // A new partition takes an explicit transaction, a known one a single statement.
    for (var partition : List.of("p", "new")) {
      awaitReady(200);
      Await.until(
          "nothing is spooled",
          () -> api.get("status/buffers").json().get("pending").intValue() == 0);
      servers.second().stop();
      var response = pushBeside(partition, "cancelled in " + partition);
      var cancel = "SELECT pg_cancel_backend(pid)" + JOURNAL + " AND wait_event = 'SyncRep'";
      Await.until("the wait ends", () -> sql(servers.first(), cancel) != null || response.isDone());
      assertEquals("buffered", response.join());
      if (partition.equals("new")) {
        // The standby will never see that commit.
        servers.first().kill9();
      }
      servers.second().start();
    }
    servers.promote();
    assertDelivered("before", "cancelled in new", "cancelled in p");
  }

  @Test
  void aSilentPrimaryIsLeftAndRefusedWhenItWakes() throws Exception {
    servers.first().pause();
    servers.promote();
    push("p", "during");
    assertDelivered("before", "during");
    var primary = health().get("primary");
    assertEquals(address(servers.second()), primary.get("address").stringValue());
    assertEquals(2, primary.get("timeline").intValue());
    assertTrue(primary.get("lastSwitchAt").isString());
    assertTrue(api.metrics().contains("queencell_db_switches_total 1"));
    assertFalse(api.as(TENANT).get("/health").body().contains("127.0.0.1"));

    servers.first().resume();
    servers.second().stop();
    awaitReason("timeline 1, after timeline 2 was seen");
    assertEquals("buffered", push("p", "after"));
    assertNextProcessRefuses("is a former primary");
    Files.delete(folder.resolve("identity"));
    openAsNextProcess();
    try (var stranger = PostgresServer.stranger()) {
      ServerPair.addOwner(stranger, servers.first().password());
      settings.put("PG_HOST", address(stranger));
      assertNextProcessRefuses("holds another database");
    }
  }

  @Test
  void anotherRolesSnapshotAndAnIdleSlotAgeInHealthAndMetrics() throws SQLException {
    sql(servers.first(), "SELECT pg_create_physical_replication_slot('forgotten', true)");
    try (var superuser = servers.first().dataSource(ServerPair.OWNER).getConnection();
        var statement = superuser.createStatement()) {
      statement.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SET application_name = 'report'");
      statement.execute("SELECT 1");
      assertEquals("queued", push("p", "behind the snapshot"));
      var ages = awaitAges(now -> now.snapshotSeconds() > 0 && now.slotSeconds() > 0);
      assertTrue(ages.snapshotHolder().endsWith("(report)"), ages::toString);
      assertTrue(ages.snapshotTransactions() > 0 && ages.transactionIds() > 0, ages::toString);
      assertTrue(ages.slot().equals("forgotten") && ages.slotWalBytes() > 0, ages::toString);
      var page = api.metrics();
      for (var gauge : DatabaseAges.GAUGES) {
        var series = gauge.name().replace('.', '_') + "{database=\"messages\"} ";
        assertTrue(page.contains(series), series);
        assertEquals(series.contains("archive"), page.contains(series + "0.0"), series);
      }
    }
    sql(servers.first(), "SELECT pg_drop_replication_slot('forgotten')");
    awaitAges(now -> now.snapshotSeconds() == 0 && now.slot().isEmpty());
  }

  @Test
  void walThatIsNotArchivedAgesUntilTheArchiverWorks() {
    var server = servers.first();
    sql(server, "ALTER SYSTEM SET archive_mode = on");
    sql(server, "ALTER SYSTEM SET archive_command = 'false'");
    server.restart();
    sql(server, "SELECT pg_logical_emit_message(false, 'a', 'b'), pg_switch_wal()");
    awaitAges(now -> now.archiveSeconds() > 0 && !now.archiveFailedWal().isEmpty());

    // PostgreSQL counts no failure for a missing program, so only its folder shows the backlog.
    ServerPair.set(server, "archive_command", "/no/such/program");
    server.restart();
    sql(server, "SELECT pg_stat_reset_shared('archiver')");
    sql(server, "GRANT pg_monitor TO " + ServerPair.OWNER);
    awaitAges(now -> now.archiveSeconds() > 0 && now.archiveFailedWal().isEmpty());

    ServerPair.set(server, "archive_command", "true");
    server.restart();
    awaitAges(now -> now.archiveSeconds() == 0 && now.transactionIds() > 0);
  }

  private DatabaseAges awaitAges(Predicate<DatabaseAges> wanted) {
    return Await.value("the ages", () -> DatabaseAges.of(health().at("/primary/ages")), wanted);
  }

  @Test
  void aWritersSessionThatCarriesNothingIsGivenUp() {
    long journal = Long.parseLong(sql(servers.first(), "SELECT pid" + JOURNAL));
    Signal.STOP.send(journal);
    var response = pushBeside("p", "during");
    awaitReady(503);
    Signal.CONT.send(journal);
    response.join();
    assertDelivered("before", "during");
  }

  @Test
  void tlsIsDemandedAndVerifiedAsTheSettingsSay() throws Exception {
    settings.put("PG_SSLMODE", "require");
    assertThrows(SQLException.class, this::openAsNextProcess, "the server has no TLS");
    var own = certificate("server");
    ServerPair.set(servers.first(), "ssl", "on");
    openAsNextProcess();
    settings.remove("PG_SSLMODE");
    for (var other : List.of(certificate("other"), "system")) {
      settings.put("PG_SSLROOTCERT", other);
      assertThrows(SQLException.class, this::openAsNextProcess, other);
    }
    settings.put("PG_SSLROOTCERT", own);
    settings.put("PG_CHANNEL_BINDING", "require");
    openAsNextProcess();
  }

  private String certificate(String name) {
    var stem = servers.first().folder().resolve("data").resolve(name);
    var words = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=127.0.0.1";
    var command = new ArrayList<>(List.of(words.split(" ", -1)));
    command.addAll(List.of("-out", stem + ".crt", "-keyout", stem + ".key"));
    Command.run(ServiceUser.resolve().wrap(command), "", Await.USUAL_DEADLINE);
    return stem + ".crt";
  }

  private void assertNextProcessRefuses(String reason) {
    var said = assertThrows(SQLException.class, this::openAsNextProcess).getMessage();
    assertTrue(
        said.contains(reason) && said.contains("deliberate restore, remove " + folder), said);
  }

  private void openAsNextProcess() throws SQLException {
    var address = DatabaseAddress.read(new Settings(settings), "PG", 1, "");
    new Primary(address, "queen", Map.of()).open("test", Primary.NO_TIMEOUT).close();
  }

  private CompletableFuture<String> pushBeside(String partition, String text) {
    return CompletableFuture.supplyAsync(() -> push(partition, text), Thread::startVirtualThread);
  }

  private String push(String partition, String text) {
    return api.as(TENANT)
        .send(ApiRequest.push("q", partition, text))
        .json()
        .at("/0/status")
        .asString();
  }

  private void assertDelivered(String... sorted) {
    awaitReady(200);
    var got = new ArrayList<String>();
    var client = api.as(TENANT);
    Await.value(
        "all is delivered once",
        () -> {
          got.addAll(Message.texts(client.pop("q", "batch=10&autoAck=true")));
          return got.stream().sorted().toList();
        },
        List.of(sorted)::equals);
    neighbour.check(api);
  }

  private JsonNode health() {
    return api.get("/health").json();
  }

  private void awaitReason(String text) {
    Await.value("health says why", this::health, h -> h.path("reason").asString("").contains(text));
  }

  private void awaitReady(int status) {
    Await.until("/ready answers " + status, () -> api.get("/ready").status() == status);
  }
}
