package dev.queencell.state;

import dev.queencell.platform.Settings;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Gives each control plane test a new tenant-state service with one cell. */
public abstract class ControlPlaneFixture {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  public static final String BROKER_URL = "http://127.0.0.1:" + Ports.free();

  public StateMain service;
  public StateClient client;

  @BeforeEach
  void startServiceWithOneCell() throws Exception {
    DATABASE.reset();
    service = StateMain.start(config());
    client = new StateClient(service.port());
    client.post(
        "/api/cp/cells",
        """
        {"slug": "bench", "base_url": "%s", "cell_secret": "s3cret"}\
        """
            .formatted(BROKER_URL));
  }

  @AfterEach
  void stopService() {
    client.close();
    service.close();
  }

  public static StateConfig config() {
    return StateConfig.read(
        new Settings(
            Map.of(
                "QUEENCELL_STATE_PORT", "0",
                "QUEENCELL_ADMIN_TOKEN", StateClient.ADMIN_TOKEN,
                "QUEENCELL_EDGE_TOKEN", StateClient.EDGE_TOKEN,
                "PXDB_HOST", DATABASE.host(),
                "PXDB_PORT", Integer.toString(DATABASE.port()),
                "PXDB_USER", DATABASE.user(),
                "PXDB_PASSWORD", DATABASE.password(),
                "PXDB_DB", DATABASE.database())));
  }

  public StateClient.Response bootstrap(String slug) {
    return client.post("/api/cp/bootstrap", "{\"tenant_slug\": \"%s\"}".formatted(slug));
  }

  public JsonNode changesAfter(JsonNode page, long waitMs) {
    return client
        .edge(
            "/api/edge/changes?epoch=%s&after=%d&waitMs=%d"
                .formatted(page.get("epoch").stringValue(), page.get("next").longValue(), waitMs))
        .body();
  }

  public static List<String> kinds(JsonNode page) {
    return page.get("changes")
        .valueStream()
        .map(change -> change.get("kind").stringValue())
        .toList();
  }

  public static long count(String sql) {
    return DATABASE.number(sql);
  }

  public static void execute(String sql) throws SQLException {
    try (var connection = DATABASE.connect();
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  public static String sha256(String text) throws Exception {
    return HexFormat.of()
        .formatHex(
            MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
  }
}
