package dev.queencell.state;

import dev.queencell.platform.Json;
import dev.queencell.platform.Settings;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.store.Database;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the tenant-state service in this process on a fresh database with one cell, and has helper
 * methods to call it.
 */
public final class RunningState implements AutoCloseable {
  private final TestDatabase database;
  private final Map<String, String> environment;
  private StateMain service;
  private StateClient client;
  private Database second;

  private RunningState(TestDatabase database, Map<String, String> environment) {
    this.database = database;
    this.environment = environment;
  }

  /**
   * Starts on an emptied database.
   *
   * @param more settings beside the necessary ones
   */
  public static RunningState start(TestDatabase database, Map<String, String> more)
      throws Exception {
    database.reset();
    var environment = new HashMap<String, String>(more);
    environment.put("QUEENCELL_STATE_PORT", "0");
    environment.put("QUEENCELL_ADMIN_TOKEN", StateClient.ADMIN_TOKEN);
    environment.put("QUEENCELL_EDGE_TOKEN", StateClient.EDGE_TOKEN);
    environment.put("PXDB_HOST", database.host());
    environment.put("PXDB_PORT", Integer.toString(database.port()));
    environment.put("PXDB_USER", database.user());
    environment.put("PXDB_PASSWORD", database.password());
    environment.put("PXDB_DB", database.database());
    var running = new RunningState(database, environment);
    running.open();
    running.takeBrokerAway();
    return running;
  }

  public StateClient client() {
    return client;
  }

  public int port() {
    return service.port();
  }

  /** Ends the service and starts it anew on the same database. */
  public void restart() {
    close();
    open();
  }

  /** The same with one setting changed. */
  public void restartWith(String name, String value) {
    restartWith(Map.of(name, value));
  }

  public void restartWith(Map<String, String> changes) {
    environment.putAll(changes);
    restart();
  }

  @Override
  public void close() {
    client.close();
    service.close();
    if (second != null) {
      second.close();
      second = null;
    }
  }

  /** Makes a tenant with one cluster of the same slug; returns the cluster's id. */
  public String tenant(String slug) {
    return client
        .post("/api/cp/bootstrap", "{\"tenant_slug\": \"%s\"}".formatted(slug))
        .text("cluster_id");
  }

  /** Gives the cell an address at which nothing listens. */
  public void takeBrokerAway() {
    var cell =
        Json.object().put("slug", "bench").put("base_url", "http://127.0.0.1:" + Ports.free());
    client.post("/api/cp/cells", cell.toString());
  }

  public void override(String clusterId, String overrides) {
    var response = client.put("/api/cp/clusters/" + clusterId + "/overrides", overrides);
    if (response.status() != 200) {
      throw new AssertionError(response.toString());
    }
  }

  public StateClient.Response edge(String method, String path, ObjectNode body) {
    return client.call(
        method,
        path,
        body == null ? null : body.toString(),
        "x-queen-edge-token",
        StateClient.EDGE_TOKEN);
  }

  /** Sends a batch of one row per entry. */
  public StateClient.Response usage(UUID batchId, List<ObjectNode> rows) {
    var body = Json.object().put("batch_id", batchId.toString());
    body.putArray("rows").addAll(rows);
    return edge("POST", "/api/edge/usage", body);
  }

  public static ObjectNode row(String clusterId, String minute, String opClass, long msgs) {
    return Json.object()
        .put("cluster_id", clusterId)
        .put("minute", minute)
        .put("op_class", opClass)
        .put("reqs", 1)
        .put("msgs", msgs)
        .put("bytes_in", 10 * msgs)
        .put("bytes_out", 5);
  }

  public JsonNode view(String clusterId) {
    return client.edge("/api/edge/clusters/by-id/" + clusterId).body();
  }

  public JsonNode feedStart() {
    return client.edge("/api/edge/changes").body();
  }

  public List<String> changesAfter(JsonNode page) {
    var list = new ArrayList<String>();
    client
        .edge(
            "/api/edge/changes?epoch=%s&after=%d&waitMs=0"
                .formatted(page.get("epoch").stringValue(), page.get("next").longValue()))
        .body()
        .get("changes")
        .forEach(change -> list.add(change.get("kind").stringValue()));
    return list;
  }

  public long count(String sql) {
    return database.number(sql);
  }

  public String text(String sql) throws SQLException {
    try (var connection = database.connect();
        var statement = connection.createStatement();
        var result = statement.executeQuery(sql)) {
      return result.next() ? result.getString(1) : null;
    }
  }

  public void execute(String sql) throws SQLException {
    try (var connection = database.connect();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /**
   * Lets days pass for tenants and their rows; usage by minute and the audit trail keep their
   * times.
   */
  public void age(int days) throws SQLException {
    execute(
        """
        SET search_path = queen_proxy;
        UPDATE tenants SET dormant_since = dormant_since - AGO, removal_at = removal_at - AGO,
          closed_at = closed_at - AGO, deletion_at = deletion_at - AGO, reopened_at = reopened_at - AGO;
        UPDATE clusters SET created_at = created_at - AGO;
        UPDATE users SET role_lost_at = role_lost_at - AGO;
        UPDATE usage_months SET last_active_at = last_active_at - AGO;
        UPDATE api_keys SET last_used_at = last_used_at - AGO, revoked_at = revoked_at - AGO;
        UPDATE links SET expires_at = expires_at - AGO;
        UPDATE revoked_tokens SET expires_at = expires_at - AGO;
        UPDATE outbox SET created_at = created_at - AGO;
        UPDATE moves SET next_attempt_at = next_attempt_at - AGO;
        UPDATE deleted_clusters SET deleted_at = deleted_at - AGO\
        """
            .replace("AGO", "interval '%d hours'".formatted(24 * days)));
  }

  /** Runs a round of periodic work now, as a second service on the same database would. */
  public void withLedger(Consumer<TransactionRunner> round) {
    if (second == null) {
      second = Database.open(StateConfig.read(new Settings(environment)).database());
    }
    round.accept(new TransactionRunner(second, _ -> {}));
  }

  private void open() {
    service = StateMain.start(StateConfig.read(new Settings(environment)));
    client = new StateClient(service.port());
  }
}
