package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Settings;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.ServerPair;
import java.time.Duration;
import java.util.HashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the tenant-state service's failover from a PostgreSQL primary to its synchronous standby,
 * under an unprivileged role.
 */
@Timeout(300)
class StateFailoverIT {
  private ServerPair servers;
  private StateMain service;
  private StateClient client;

  @BeforeEach
  void start() {
    servers = ServerPair.start();
    var settings = new HashMap<>(servers.settings("PXDB"));
    settings.put("QUEENCELL_STATE_PORT", "0");
    settings.put("QUEENCELL_ADMIN_TOKEN", StateClient.ADMIN_TOKEN);
    settings.put("QUEENCELL_EDGE_TOKEN", StateClient.EDGE_TOKEN);
    service = StateMain.start(StateConfig.read(new Settings(settings)));
    client = new StateClient(service.port());
    assertEquals(200, makeTenant("before"));
  }

  @AfterEach
  void stop() {
    client.close();
    service.close();
    servers.close();
  }

  @Test
  void withoutItsStandbyItReadsAndRefusesChangesAndItLeavesAPrimaryThatOnlyReads() {
    servers.second().stop();
    assertEquals(503, makeTenant("unconfirmed"));
    assertEquals(503, makeTenant("unconfirmed"), "although the primary shows the first try");
    var health = client.get("/healthz");
    assertEquals(503, health.status());
    assertTrue(health.text("reason").contains("no synchronous standby"), health.toString());
    assertEquals(200, client.get("/ready").status());
    assertEquals(200, client.edge("/api/edge/changes").status());
    servers.second().start();
    awaitWrite("unconfirmed");

    ServerPair.set(servers.first(), "default_transaction_read_only", "on");
    assertEquals(503, makeTenant("after"));
    assertEquals(200, client.get("/live").status());
    servers.promote();
    awaitWrite("after");
    assertEquals(200, client.get("/api/cp/tenants/unconfirmed").status());
  }

  @Test
  void aSilentPrimaryIsLeftAndTheFeedBeginsAnew() {
    var epoch = client.edge("/api/edge/changes").text("epoch");
    servers.first().pause();
    servers.promote();
    awaitWrite("after");
    assertEquals(200, client.get("/api/cp/tenants/before").status());
    assertEquals(
        ServerPair.address(servers.second()),
        client.get("/healthz").body().at("/primary/address").stringValue());
    Await.value(
        "the feed has a new epoch",
        () -> client.edge("/api/edge/changes"),
        page -> page.status() == 200 && !page.text("epoch").equals(epoch));
  }

  private void awaitWrite(String slug) {
    Await.until("it writes again", Duration.ofMinutes(1), () -> makeTenant(slug) == 200);
  }

  private int makeTenant(String slug) {
    return client
        .post("/api/cp/tenants", "{\"slug\": \"%s\", \"name\": \"n\"}".formatted(slug))
        .status();
  }
}
