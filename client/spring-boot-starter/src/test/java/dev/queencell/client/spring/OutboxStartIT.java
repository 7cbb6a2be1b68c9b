package dev.queencell.client.spring;

import static dev.queencell.client.PushStatus.DEFERRED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isCurrentTransactionReadOnly;

import dev.queencell.client.junit.TestTenant;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Tests the outbox's start on a routing data source, and on a table that lacks an index. */
@Timeout(120)
class OutboxStartIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  /** Stands for a replica that lags. */
  @RegisterExtension static final TestDatabase REPLICA = TestDatabase.empty();

  private static final String INDEX = "queen_outbox_partitions";

  private final TestTenant tenant = TestTenant.fresh();
  private final List<Application> shops = new ArrayList<>();

  @BeforeEach
  void dropTable() {
    DATABASE.execute("DROP TABLE IF EXISTS queen_outbox");
  }

  @AfterEach
  void stop() {
    shops.forEach(Application::close);
  }

  private Application shop() {
    shops.add(new Application(DATABASE, tenant));
    return shops.getLast();
  }

  private static DataSource routing(Application shop) {
    var routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return isCurrentTransactionReadOnly();
          }
        };
    routing.setTargetDataSources(Map.of(false, shop.pool, true, REPLICA.dataSource()));
    routing.afterPropertiesSet();
    return routing;
  }

  private Application shopWithReplica() {
    var shop = shop();
    shop.source = new LazyConnectionDataSourceProxy(routing(shop));
    shop.manager = new JdbcTransactionManager(shop.source);
    return shop;
  }

  @Test
  void aRoutingSourceIsRefusedUntilTheApplicationDecides() {
    var bare = shop();
    bare.source = routing(bare);
    for (var shop : List.of(bare, shopWithReplica())) {
      var text = assertThrows(BeanCreationException.class, shop::start).getMessage();
      assertTrue(text.matches("(?s).*queen.outbox-enabled=true.*outbox-enabled=false.*"), text);
    }
    var without = shopWithReplica();
    without.properties.put("queen.outbox-enabled", false);
    without.start().inTransaction(_ -> without.queen().send("orders", "job"));
    assertEquals(List.of("job"), without.relayed("orders"));
    assertEquals(0, DATABASE.number("SELECT count(to_regclass('queen_outbox'))"));
  }

  @Test
  void aSendInATransactionOnAReplicaChecksThePrimary() {
    var shop = shopWithReplica();
    shop.properties.put("queen.outboxEnabled", true);
    var queen = shop.start().queen();
    var reading = shop.transaction(PROPAGATION_REQUIRED);
    reading.setReadOnly(true);
    shop.withRelayLocked(() -> {
      shop.inTransaction(_ -> queen.send("orders", "ann", "placed"));
      assertEquals(DEFERRED, reading.execute(_ -> queen.send("orders", "ann", "read")).status());
    });
    assertEquals(List.of("placed", "read"), shop.relayed("orders"));
  }

  @Test
  void aMissingIndexIsCreatedAndAnExistingOneTakesNoLock() throws SQLException {
    createTableWithoutIndex();
    shop().start();
    assertEquals(1, validIndexes());
    assertEquals("", logOfStartBesideAWriter());
  }

  @Test
  void ifAnOpenTransactionBlocksTheIndexTheStartLogsItsSql() throws SQLException {
    createTableWithoutIndex();
    var log = logOfStartBesideAWriter();
    assertEquals(0, validIndexes());
    var shop = shops.getLast();
    shop.withRelayLocked(() -> {
      shop.inTransaction(_ -> shop.queen().send("orders", "ann", "placed"));
      assertEquals(DEFERRED, shop.queen().send("orders", "ann", "cancelled").status());
    });
    runSqlOf(log);
    assertEquals(1, validIndexes());
  }

  @Test
  void theLoggedSqlReplacesAnIndexThatAFailedBuildHasLeft() throws SQLException {
    shop().start().close();
    DATABASE.execute(
        "UPDATE pg_index SET indisvalid = false WHERE indexrelid = '%s'::regclass"
            .formatted(INDEX));
    runSqlOf(logOfStartBesideAWriter());
    assertEquals(1, validIndexes());
  }

  private void createTableWithoutIndex() {
    shop().start().close();
    DATABASE.execute("DROP INDEX IF EXISTS " + INDEX);
  }

  private String logOfStartBesideAWriter() throws SQLException {
    try (var log = new Log(OutboxSchema.class);
        var writer = DATABASE.connect();
        var statement = writer.createStatement()) {
      writer.setAutoCommit(false);
      statement.execute("DELETE FROM queen_outbox");
      shop().start();
      writer.rollback();
      return log.text();
    }
  }

  private static void runSqlOf(String log) {
    var statements = Pattern.compile("(CREATE|DROP) INDEX CONCURRENTLY [^;]*").matcher(log);
    DATABASE.execute(statements.results().map(MatchResult::group).toArray(String[]::new));
  }

  private static long validIndexes() {
    return DATABASE.number(
        "SELECT count(*) FROM pg_index WHERE indisvalid AND indexrelid = to_regclass('%s')"
            .formatted(INDEX));
  }
}
