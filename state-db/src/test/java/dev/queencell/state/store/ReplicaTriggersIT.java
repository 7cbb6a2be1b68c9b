package dev.queencell.state.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.PostgresServer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the schema's triggers under logical replication, whose sessions skip ordinary triggers. */
class ReplicaTriggersIT {
  private static final String TENANT =
      """
      INSERT INTO tenants (slug, name) VALUES ('acme', 'acme');
      INSERT INTO cells (slug, base_url) VALUES ('one', 'http://127.0.0.1:1');
      INSERT INTO clusters (slug, tenant_id, cell_id, plan_id)
      SELECT 'acme', t.id, c.id, p.id FROM tenants t, cells c, plans p WHERE p.code = 'free';
      INSERT INTO users (tenant_id, email) SELECT id, 'ann@acme.test' FROM tenants;
      INSERT INTO cluster_roles SELECT u.id, c.id, 'admin' FROM users u, clusters c;
      INSERT INTO api_keys (cluster_id, name, key_hash, scopes)
      SELECT id, 'k', repeat('a', 64), '{read}' FROM clusters;
      INSERT INTO operations (actor, action) VALUES ('system', 'made')
      """;

  private static final String FEED = "SELECT kind FROM changes ORDER BY seq";
  private static final String AS_REPLICA = "SET session_replication_role = replica; ";

  private static PostgresServer server;

  @BeforeAll
  static void migrate() throws SQLException {
    server =
        PostgresServer.disposable(
            Map.of("wal_level", "logical", "max_wal_senders", "4", "wal_writer_delay", "10ms"));
    execute("postgres", "CREATE DATABASE filled");
    var url = server.jdbcUrl("filled");
    Database.open(new DatabaseAddress(url, PostgresServer.USER, server.password())).close();
    execute("filled", TENANT);
    execute("filled", "DELETE FROM changes");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void everyTriggerFiresOnAReplica() throws SQLException {
    assertEquals(
        List.of(),
        column(
            copy("catalog"),
            """
            SELECT format('%s on %s', tgname, tgrelid::regclass) FROM pg_trigger
            WHERE NOT tgisinternal AND tgenabled <> 'A'
            """),
        "a new trigger needs ALTER TABLE … ENABLE ALWAYS TRIGGER, and a test of is_subscribed");
  }

  @Test
  void aSessionInTheRoleOfAReplicaIsAnnouncedCountedAndKeptFromTheAudit() throws SQLException {
    var database = copy("role");
    for (var change :
        List.of(
            "UPDATE api_keys SET revoked_at = now()",
            "INSERT INTO revoked_tokens VALUES ('j', now())",
            "DELETE FROM cluster_roles",
            "UPDATE users SET is_operator = true",
            "INSERT INTO storage_states SELECT id, 7 FROM clusters")) {
      execute(database, AS_REPLICA + change);
    }
    assertEquals(List.of("key", "session", "cluster", "all", "cluster"), column(database, FEED));
    assertEquals(List.of("7"), column(database, "SELECT last_bytes FROM storage_days"));
    assertThrows(
        SQLException.class, () -> execute(database, AS_REPLICA + "DELETE FROM operations"));
  }

  @Test
  void aReplicatedRevocationIsAnnouncedAndAReplicatedUseOfAKeyIsNot() throws SQLException {
    var subscriber = subscribe("keys", "TABLE api_keys");
    execute("keys", "UPDATE api_keys SET last_used_at = now()");
    revokeAndAwait("keys", subscriber);
    assertEquals(List.of("key"), column(subscriber, FEED));
  }

  @Test
  void aReplicaOfTheWholeSchemaGetsEachDerivedRowOnce() throws SQLException {
    var subscriber = subscribe("whole", "TABLES IN SCHEMA queen_proxy");
    execute("whole", "INSERT INTO storage_states SELECT id, 7 FROM clusters");
    revokeAndAwait("whole", subscriber);
    assertEquals(List.of("cluster", "key"), column(subscriber, FEED));
    assertEquals(List.of("7"), column(subscriber, "SELECT last_bytes FROM storage_days"));
  }

  private static void revokeAndAwait(String publisher, String subscriber) throws SQLException {
    execute(publisher, "UPDATE api_keys SET revoked_at = now()");
    Await.until("the revocation is replicated", () -> isRevoked(subscriber));
  }

  private static boolean isRevoked(String database) {
    try {
      return column(database, "SELECT 1 FROM api_keys WHERE revoked_at IS NULL").isEmpty();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Makes a publisher of that name and its subscriber, and returns the subscriber's name. */
  private static String subscribe(String name, String tables) throws SQLException {
    execute(copy(name), "CREATE PUBLICATION state FOR " + tables);
    // Within one server, a subscription that makes its own slot would wait for itself.
    execute(name, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(name));
    var subscriber = copy(name + "_replica");
    execute(
        subscriber,
        """
        CREATE SUBSCRIPTION %1$s CONNECTION 'host=%2$s port=%3$d dbname=%1$s user=%4$s password=%5$s'
        PUBLICATION state WITH (create_slot = false, copy_data = false)
        """
            .formatted(name, server.host(), server.port(), PostgresServer.USER, server.password()));
    return subscriber;
  }

  private static String copy(String name) throws SQLException {
    execute("postgres", "CREATE DATABASE %s TEMPLATE filled".formatted(name));
    return name;
  }

  private static void execute(String database, String sql) throws SQLException {
    try (var connection = server.dataSource(database).getConnection();
        var statement = connection.createStatement()) {
      connection.setSchema("queen_proxy");
      statement.execute(sql);
    }
  }

  private static List<String> column(String database, String sql) throws SQLException {
    try (var connection = server.dataSource(database).getConnection();
        var statement = connection.createStatement()) {
      connection.setSchema("queen_proxy");
      var values = new ArrayList<String>();
      try (var rows = statement.executeQuery(sql)) {
        while (rows.next()) {
          values.add(rows.getString(1));
        }
      }
      return values;
    }
  }
}
