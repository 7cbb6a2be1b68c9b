package dev.queencell.state.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateSchema;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests one tenant-state service that manages several cells and brokers. */
class CellsIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  private static final String RESPONDING = "SELECT count(*) FROM queen_proxy.cells WHERE responds";

  private final Map<String, Integer> ports = new HashMap<>();
  private RunningState state;

  @BeforeEach
  void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
    post("/cells", "{'slug':'bench','base_url':'@0'}");
  }

  @AfterEach
  void stop() {
    state.close();
  }

  private StateClient.Response post(String path, String body) {
    return state.client().post("/api/cp" + path, withUrls(body.replace('\'', '"')));
  }

  /** Replaces each at sign and its number by an address at which nothing listens. */
  private String withUrls(String text) {
    return Pattern.compile("@\\d+")
        .matcher(text)
        .replaceAll(
            name -> "http://127.0.0.1:" + ports.computeIfAbsent(name.group(), _ -> Ports.free()));
  }

  private StateClient.Response create(String slug, String plan) {
    Await.until("every cell is known to be down", () -> state.count(RESPONDING) == 0);
    return post("/clusters", "{'tenant_slug':'t','slug':'%s','plan':'%s'}".formatted(slug, plan));
  }

  @Test
  void aNewClusterGoesToTheCellOfItsClassWithTheMostFreeCapacity() {
    post("/cells", "{'slug':'bench','base_url':'@1','capacity':1}");
    post("/cells", "{'slug':'large','base_url':'@2','capacity':2}");
    post("/cells", "{'slug':'own','base_url':'@3','class':'dedicated'}");
    assertEquals("large", create("a", "free").text("cell"));
    assertEquals("bench", create("b", "free").text("cell"));
    assertEquals("large", create("c", "free").text("cell"));
    assertEquals(409, create("d", "free").status());
    assertEquals("own", create("d", "dedicated-s").text("cell"));
    assertEquals(2, state.client().get("/api/cp/cells").body().at("/cells/1/clusters").asInt());
  }

  @Test
  void storedBytesAndRecentTrafficTakeCapacityButFillNoCell() throws Exception {
    post("/cells", "{'slug':'bench','base_url':'@1','capacity':10}");
    post("/cells", "{'slug':'small','base_url':'@2','capacity':3}");
    assertEquals("bench", create("hoarder", "free").text("cell"));
    state.execute(
        """
        INSERT INTO queen_proxy.storage_states (cluster_id, retained_bytes)
        SELECT id, 1 << 30 FROM queen_proxy.clusters WHERE slug = 'hoarder'\
        """);
    assertEquals("small", create("busy", "free").text("cell"));

    var traffic =
        """
        INSERT INTO queen_proxy.usage_days (cluster_id, day, op_class, msgs)
        SELECT id, (now() AT TIME ZONE 'UTC')::date - %d, 'push', 100 * 86400
        FROM queen_proxy.clusters WHERE slug = 'busy'\
        """;
    state.execute(traffic.formatted(2));
    assertEquals("small", create("beside-old-traffic", "free").text("cell"));
    state.execute(traffic.formatted(0));
    assertEquals("bench", create("beside-the-hoarder", "free").text("cell"));
  }

  @ParameterizedTest
  @CsvSource({
    "old, bench, releasing, 200, done",
    "old, bench, undoing, 200, discarding",
    "old, bench, discarding, 200, discarding",
    "bench, old, discarding, 200, undone",
    "bench, old, switched, 200, releasing",
    "bench, old, copying, 409, copying"
  })
  void removingACellThatIsGoneEndsTheWaitsForIt(
      String source, String target, String before, int status, String after) throws Exception {
    post("/cells", "{'slug':'old','base_url':'@2','capacity':0}");
    create("acme", "free");
    // The time of its next attempt keeps the service from taking this move up.
    state.execute(
        """
        INSERT INTO queen_proxy.moves (id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target,
          max_seconds, drop_ephemeral, state, copied, next_attempt_at)
        SELECT 1, id, slug, id, id, '%s', '%s', 1, false, '%s', '{}', 'infinity' FROM queen_proxy.clusters\
        """
            .formatted(source, target, before));
    assertEquals(status, remove("old").status());
    assertEquals(after, state.text("SELECT state FROM queen_proxy.moves"));
  }

  @Test
  void aRemovedCellLeavesItsName() {
    post("/cells", "{'slug':'old','base_url':'@2'}");
    assertEquals("{\"existed\":true}", remove("old").body().toString());
    assertEquals("{\"existed\":false}", remove("old").body().toString());
    assertEquals("[\"old\"]", state.client().get("/api/cp/cells").body().get("removed").toString());
  }

  private StateClient.Response remove(String cell) {
    return state
        .client()
        .call("DELETE", "/api/cp/cells/" + cell, null, "x-queen-cp-token", StateClient.ADMIN_TOKEN);
  }

  @Test
  void aBrokerOfAnotherCellIsRefused() {
    post("/cells", "{'slug':'second','base_url':'@2','standby_urls':['@3']}");
    var refused = post("/cells", "{'slug':'main','base_url':'@0','capacity':1}");
    assertEquals(409, refused.status());
    assertTrue(refused.text("error").contains("belongs to the cell bench"), refused.text("error"));
    var byName = "{'slug':'main','base_url':'http://LocalHost:%d/'}".formatted(ports.get("@2"));
    assertEquals(409, post("/cells", byName).status());
    assertEquals(409, post("/cells", "{'slug':'bench','base_url':'@3'}").status());
    assertEquals(
        409, post("/cells", "{'slug':'main','base_url':'@4','standby_urls':['@2']}").status());
    assertEquals(409, post("/cells/bench/brokers", "{'url':'@3','owner_url':'@0'}").status());
    assertEquals(2, state.client().get("/api/cp/cells").body().get("cells").size());
  }

  @Test
  void cellsThatShareABrokerAlreadyRegisterAgain() throws Exception {
    state.execute(withUrls("INSERT INTO queen_proxy.cells (slug, base_url) VALUES ('main', '@0')"));
    assertEquals(200, post("/cells", "{'slug':'bench','base_url':'@0'}").status());
    assertEquals(200, post("/cells", "{'slug':'main','base_url':'@0','capacity':0}").status());
  }

  @Test
  void aBrokerHasOneSecretUnderEveryNameThatItIsStoredWith() throws Exception {
    var withSecret = "SELECT count(*) FROM queen_proxy.cells WHERE cell_secret = '%s'";
    post("/cells", "{'slug':'main','base_url':'@1'}");
    post("/cells", "{'slug':'other','base_url':'@2'}");
    DATABASE.execute(
        "UPDATE queen_proxy.cells SET base_url = 'http://localhost:%d' WHERE slug = 'main'"
            .formatted(ports.get("@0")));
    post("/cells", "{'slug':'bench','base_url':'@0','cell_secret':'one'}");
    assertEquals(2, DATABASE.number(withSecret.formatted("one")));
    post("/cells/bench/brokers", "{'url':'@0','cell_secret':'two'}");
    assertEquals(2, DATABASE.number(withSecret.formatted("two")));
    post("/cells/bench/brokers", "{'url':'@3','owner_url':'@4','cell_secret':'refused'}");
    assertEquals(2, DATABASE.number(withSecret.formatted("two")));
  }

  @Test
  void onlyAStandbyOfACellsBrokerJoinsIt() {
    var join = "/cells/bench/brokers";
    assertEquals(409, post(join, "{'url':'@2','owner_url':'@2'}").status());
    assertEquals(200, post(join, "{'url':'@2','owner_url':'@0'}").status());
    assertEquals(200, post(join, "{'url':'@3','former_url':'@2'}").status());
    var kept = post("/cells", "{'slug':'bench','base_url':'@0'}").body();
    assertEquals(withUrls("[\"@3\"]"), kept.get("standby_urls").toString());
    assertEquals(
        0, post("/cells", "{'slug':'bench','base_url':'@4'}").body().get("standby_urls").size());
  }
}
