package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the web console's operator screens: the cell, its tenants and benchmark results. */
class ConsoleOperatorIT extends ConsoleFixture {
  private static final String SWITCHES = "/cells/bench/broker/system/";

  @Test
  @Breadth
  void theCellShowsItsTrafficAndLeavesUnknownNumbersOpen() {
    Await.until(
        "a sample has pushes",
        () -> {
          cluster.push("orders", "a", 1);
          return read("/history")
              .get("samples")
              .valueStream()
              .anyMatch(
                  one -> one.get("push_mean_ms").isNumber() && one.get("commit_ms").isNumber());
        });
    open(OPERATOR, "cell");
    for (var picture : List.of("Messages", "Backlog", "Push latency", "Database commit time")) {
      assertThat(named(AriaRole.GROUP, picture)).containsText("peak");
    }
    assertThat(named(AriaRole.GROUP, "CPU")).containsText("– unknown without a cgroup");
    sees("0 messages waiting");
    sees("The newest sample is");
    assertThat(row("broker").locator(".badge")).hasText("healthy");
    look("cell");
  }

  @Test
  @Breadth
  void anOperatorBeginsWithTheTenantsInTroubleAndFindsAnyCluster() {
    cluster.configure("orders", Map.of("retryDelay", 3_600_000));
    cluster.deadLetters("orders", 3, "declined");
    cluster.push("orders", "eu", 1);
    cluster.ack("workers", cluster.pop("orders", "workers"), "failed", "declined");
    var standing = "/standings?rows=200&search=" + cluster.slug();
    Await.until(
        "the broker is asked anew",
        () -> read(standing).at("/standings/0/troubled_groups").asInt(0) == 1);
    open(OPERATOR, "tenants");
    field("Tenant, cluster, email or UUID").fill(cluster.slug());
    press("Search");
    assertThat(row("")).hasCount(1);
    assertThat(row("1 group stalled").locator("[data-title='Dead letters']")).hasText("3");
    var sorted =
        page.waitForResponse(
            "**/standings?*sort=backlog&order=desc*", () -> press("Sort by Backlog"));
    assertEquals(200, sorted.status());

    page.navigate(cell.processes.proxyUrl() + "/console");
    assertThat(named(AriaRole.TABLE, "Tenants that need attention")).containsText("group stalled");
    assertThat(named(AriaRole.TABLE, "Busiest tenants")).containsText("Bytes/s");
    sees("processes are healthy");
    look("operations");
    field("Find a tenant cluster").fill(cluster.slug());
    page.keyboard().press("Enter");
    sees("workers on orders (failing)");
  }

  @Test
  @Breadth
  void everySwitchPausesAndResumesAtTheBroker() {
    open(OPERATOR, "cell");
    flip("pushes", "maintenance", "maintenanceMode");
    flip("pops", "maintenance/pop", "popMaintenanceMode");
    flip("key-value store", "kv-timers", "kvEnabled");
    flip("new timers", "kv-timers", "timersScheduleEnabled");
    flip("timer delivery", "kv-timers", "timersFireEnabled");
    flip("streams", "kv-timers", "streamsEnabled");
    flip("reads by offset", "fetch", "fetchEnabled");
    flip("ephemeral queues", "ephemeral", "ephemeralEnabled");
    follow("Tenants");
    follow("Audit log");
    assertThat(row("POST /api/v1/system/maintenance/pop").first()).containsText(OPERATOR);
    look("audit");

    page.navigate(cell.processes.brokerUrl() + "/console/cell");
    flip("pops", "maintenance/pop", "popMaintenanceMode");
  }

  private void flip(String name, String path, String flag) {
    boolean usual = read(SWITCHES + path).get(flag).asBoolean();
    press("Pause " + name);
    confirm("Pause for all tenants");
    boolean paused = read(SWITCHES + path).get(flag).asBoolean();
    press("Resume " + name);
    confirm("Resume for all tenants");
    assertThat(button("Pause " + name)).isVisible();
    assertEquals(
        List.of(!usual, usual), List.of(paused, read(SWITCHES + path).get(flag).asBoolean()), name);
  }

  @Test
  void anOperatorTakesATenantFromItsFirstKeyToItsDeletion() {
    open(OPERATOR, "tenants");
    press("New tenant");
    field("Tenant slug").fill("acme");
    press("Create");
    sees("The slug acme is taken");
    expectRefusal(404);
    field("Tenant slug").fill("globex");
    field("Admin's email").fill("first@globex.example");
    look("tenant-new");
    confirm("Create");
    sees("Host: globex.localhost");
    sees("/console/link#");
    look("tenant-made");
    press("Close");
    assertThat(row("globex")).containsText("free");
    look("tenants");

    follow("globex");
    changeTerms();
    changeKeysAndMembers();
    follow("Invoice");
    sees("No usage in this month");
    follow("Audit log");
    assertThat(row("free → pro")).containsText(OPERATOR);
    assertThat(row("active → pushes blocked")).containsText(OPERATOR);
    assertThat(row("acme")).hasCount(0);

    press("Delete");
    field("Type globex to confirm").fill("globex");
    confirm("Purge all messages");
    press("Remove tenant");
    confirm("Remove permanently");
    sees("The tenant globex is deleted");
    assertFalse(read("/tenants").findValuesAsString("slug").contains("globex"));
  }

  @Test
  @Breadth
  void theCellSaysUpToWhenItCouldBeRecovered() throws IOException {
    var home = cell.folder.resolve("home");
    var running = Files.createDirectories(home.resolve("conf")).resolve("archive.unit.json");
    var archived = Files.createDirectories(home.resolve("run")).resolve("pg.archived");
    var needs = "\"folders\":\"pg-1\",\"secrets\":\"x\"}";
    try {
      Files.writeString(running, "{\"timeout_seconds\":{\"pg\":60}," + needs);
      open(OPERATOR, "cell");
      sees("Point-in-time recovery needs a new backup");
      Files.setLastModifiedTime(
          Files.createFile(archived), FileTime.from(Instant.parse("2020-06-15T12:00:00Z")));
      Files.writeString(home.resolve("conf/archive.unit.backup.json"), "{" + needs);
      sees("could be recovered up to 2020-06-1");
      sees("WAL archiving is lagging");
    } finally {
      Files.delete(running);
    }
  }

  @Test
  @Breadth
  void aRestoredClusterNamesItsBackupAndIsDeletedWithoutItsTenant() {
    open(OPERATOR, "operations");
    sees("Cell bench has never been backed up");
    follow("Cell details");
    sees("The newest sample is");
    sees("Cell bench has never been backed up");
    var made =
        cell.control("POST", "/bootstrap", Map.of("tenant_slug", "initech", "cell", "bench"));
    var tenant = Map.of("id", made.get("tenant_id").asString(), "slug", "initech", "name", "x");
    var original = Map.of("slug", "initech", "plan", "free", "cell", "bench", "tenant", tenant);
    long backupAt = Instant.now().minus(Duration.ofDays(2)).getEpochSecond();
    cell.control("PUT", "/cells/bench/backup", Map.of("backup_at_seconds", backupAt));
    cell.control(
        "POST",
        "/restores",
        Map.of(
            "slug",
            "initech-restored",
            "original",
            original,
            "backup",
            "/srv/backup/night",
            "backup_at_seconds",
            backupAt));

    sees("The last backup of cell bench was taken 2 d");
    open(OPERATOR, "operations");
    sees("The last backup of cell bench was taken 2 d");
    cell.control(
        "PUT", "/cells/bench/backup", Map.of("backup_at_seconds", Instant.now().getEpochSecond()));
    follow("Cell details");
    sees("The last backup of cell bench was taken");
    follow("Tenants");
    follow("initech");
    assertThat(row("initech-restored")).containsText("from the backup /srv/backup/night");
    look("tenant-restored");
    // With a second cell the screen polls the cluster's move, and one poll can follow its deletion.
    expectRefusal(404);
    pressIn("initech-restored", "Delete cluster");
    field("Type initech-restored to confirm").fill("initech-restored");
    confirm("Delete permanently");
    assertThat(row("initech-restored")).hasCount(0);
    assertEquals(1, read("/tenants/initech").get("clusters").size());
  }

  private void changeTerms() {
    choose("Change plan", "Plan", "pro");
    pressIn("Stored data", "Override limit");
    field("Stored data, bytes").fill("4 KiB");
    confirm("Save");
    pressIn("Concurrent long polls", "Override limit");
    field("Concurrent long polls").fill("unlimited");
    confirm("Save");
    pressIn("Traces", "Override limit");
    field("Traces").selectOption("off");
    confirm("Save");
    choose("Tenant cluster status", "Status", "push_blocked");
    choose("Tenant status", "Status", "suspended");
    var made = read("/clusters/globex");
    assertEquals(
        Json.object()
            .put("max_retained_bytes", 4096)
            .putNull("max_parked_pops")
            .put("traces", false),
        made.get("overrides"));
    assertEquals("push_blocked", made.get("status").asString());
    sees("Tenant globex suspended");
    look("tenant");
  }

  private void changeKeysAndMembers() {
    follow("API keys");
    press("Rotate");
    field("The old API key expires").selectOption("0");
    confirm("Rotate API key");
    sees("qk_");
    press("Close");
    assertThat(row("revoked")).hasCount(1);
    follow("Members");
    press("Add member");
    field("Email").fill("viewer@globex.example");
    field("Password").fill(ConsoleCell.PASSWORD);
    confirm("Save");
    assertThat(row("viewer@globex.example")).containsText("can view queues");
  }

  @Test
  @Breadth
  void anOperatorMovesAClusterToAnotherCell() throws SQLException {
    try (var session = cell.processes.messages.dataSource("postgres").getConnection();
        var statement = session.createStatement()) {
      statement.execute("CREATE DATABASE other");
    }
    int port = Ports.free();
    cell.processes.startBroker(
        port, "other", Map.of("FILE_BUFFER_DIR", cell.folder.resolve("other").toString()));
    cell.control("POST", "/cells", Map.of("slug", "other", "base_url", "http://127.0.0.1:" + port));
    cluster.push("orders", "a", 1);

    open(OPERATOR, "tenant?tenant=acme");
    pressIn(cluster.slug(), "Move to another cell");
    confirm("Start the move");
    assertThat(row(cluster.slug()).locator("[data-title=Cell]")).hasText("other");
    look("moved");
    assertEquals(1, cluster.count("orders", "total"));
  }

  @Test
  @Breadth
  void anOperatorSwitchesTheLimitsOfAllProxies() {
    open(OPERATOR, "tenants?tab=plans");
    sees("Limits are enforced");
    press("New plan");
    field("Plan code").fill("tiny");
    field("Queues").fill("2");
    field("Timers").check();
    look("plan-new");
    confirm("Create");
    press("Edit tiny");
    field("Requests per second").fill("30");
    confirm("Save");
    assertThat(row("Unbatched messages").locator("[data-title=tiny]")).hasText("10");
    assertThat(row("Queues").locator("[data-title=tiny]").first()).hasText("2");
    assertThat(row("Timers").locator("[data-title=tiny]")).hasText("on");
    look("plans");
    choose("Change limit enforcement", "Requests over a limit", "false");
    sees("Limits are in shadow mode");
    choose("Change limit enforcement", "Requests over a limit", "null");
    sees("Limits are enforced");
  }

  private void choose(String button, String label, String option) {
    press(button);
    field(label).selectOption(option);
    confirm("Save");
  }

  private JsonNode read(String path) {
    return cell.control("GET", path, Map.of());
  }
}
