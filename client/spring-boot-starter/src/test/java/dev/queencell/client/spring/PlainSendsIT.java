package dev.queencell.client.spring;

import static dev.queencell.client.PushStatus.DEFERRED;
import static dev.queencell.client.PushStatus.QUEUED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;

import com.zaxxer.hikari.util.Credentials;
import dev.queencell.client.NewMessage;
import dev.queencell.client.Receipt;
import dev.queencell.client.junit.TestTenant;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests that a send which no transaction stores overtakes no row of its partition in the outbox.
 */
@Timeout(120)
class PlainSendsIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private Application shop;

  @BeforeEach
  void prepare() {
    DATABASE.execute("DROP TABLE IF EXISTS queen_outbox", "DROP SCHEMA IF EXISTS sales CASCADE");
    shop = new Application(DATABASE, TestTenant.fresh());
    // A thread that asks for a second connection never gets one.
    shop.pool.setMaximumPoolSize(1);
  }

  @AfterEach
  void stop() {
    shop.close();
  }

  private void place() {
    shop.inTransaction(_ -> send("placed"));
  }

  private Receipt cancel() {
    return send("cancelled");
  }

  private Receipt send(String text) {
    return shop.queen().send("orders", "ann", text);
  }

  private void placeAndCancel() {
    shop.withRelayLocked(() -> {
      place();
      assertEquals(DEFERRED, cancel().status());
      assertEquals(2, DATABASE.number("SELECT count(*) FROM queen_outbox"));
    });
  }

  @Test
  void itGoesBehindItsPartitionsRowsAndOtherwiseLeavesAtOnce() {
    shop.start();
    shop.withRelayLocked(() -> {
      place();
      var receipts =
          shop.queen()
              .sendAll(
                  List.of(
                      NewMessage.of("orders", "bob's").partition("bob"),
                      NewMessage.of("orders", "cancelled").partition("ann"),
                      NewMessage.of("mails", "ann's").partition("ann"),
                      NewMessage.of("orders", "nobody's")));
      assertEquals(
          List.of(QUEUED, DEFERRED, QUEUED, QUEUED),
          receipts.stream().map(Receipt::status).toList());
      assertEquals(2, shop.take("orders").size());
    });
    assertEquals(List.of("placed", "cancelled"), shop.relayed("orders"));
    assertEquals(QUEUED, cancel().status());
  }

  @Test
  void itGoesBehindWhateverItsThreadHolds() {
    shop.start();
    var reading = shop.transaction(PROPAGATION_REQUIRED);
    reading.setReadOnly(true);
    var outside = shop.transaction(PROPAGATION_NOT_SUPPORTED);
    var other = new TransactionTemplate(new JdbcTransactionManager(DATABASE.dataSource()));
    shop.withRelayLocked(() -> {
      place();
      reading.executeWithoutResult(_ -> send("read-only"));
      shop.inTransaction(transaction -> {
        send("rolled back");
        outside.executeWithoutResult(_ -> send("suspended"));
        transaction.setRollbackOnly();
      });
      new JdbcTemplate(shop.pool).query("SELECT 1", (RowCallbackHandler) _ -> send("in a query"));
      other.executeWithoutResult(_ -> send("other database"));
      assertEquals(List.of(), shop.take("orders"));
    });
    assertEquals(
        List.of("placed", "read-only", "suspended", "in a query", "other database"),
        shop.relayed("orders"));
  }

  @Test
  void aSendOfAnAfterCommitCallbackFollowsThoseOfItsTransaction() {
    shop.start();
    shop.withRelayLocked(() ->
        shop.inTransaction(_ -> {
          send("placed");
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  cancel();
                }
              });
        }));
    assertEquals(List.of("placed", "cancelled"), shop.relayed("orders"));
  }

  record Farewell(QueenTemplate queen) implements DisposableBean {
    @Override
    public void destroy() {
      queen.send("orders", "ann", "closed");
    }
  }

  @Test
  void aBeanThatSendsAsItIsDestroyedGoesBehindToo() {
    shop.pausePushes("orders", true);
    shop.start(Farewell.class);
    place();
    shop.close();
    assertEquals(2, DATABASE.number("SELECT count(*) FROM queen_outbox"));
  }

  @Test
  void aLockedTableFailsEverySendAndTakesFourConnections() throws Exception {
    shop.pool.setMaximumPoolSize(10);
    shop.pool.addDataSourceProperty("ApplicationName", "locked out");
    shop.start().context.getBean(Outbox.class).stop();
    var sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'locked out'";
    shop.pool.getHikariPoolMXBean().softEvictConnections();
    Await.until("the application's pool is empty", () -> DATABASE.number(sessions) == 0);
    var message = NewMessage.of("orders", "late").partition("ann");
    var waiting = sessions + " AND wait_event_type = 'Lock'";
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var migration = DATABASE.connect();
        var lock = migration.createStatement()) {
      migration.setAutoCommit(false);
      lock.execute("LOCK queen_outbox");
      assertThrows(DataAccessException.class, this::cancel);
      Await.until("the server has given up too", () -> DATABASE.number(waiting) == 0);

      Callable<Receipt> patient = () -> shop.queen().send(message, Duration.ofDays(1));
      var sends = Collections.nCopies(8, patient).stream().map(threads::submit).toList();
      Await.until("four sends wait for the lock", () -> DATABASE.number(waiting) == 4);
      assertThrows(
          DataAccessException.class, () -> shop.queen().send(message, Duration.ofMillis(100)));
      assertEquals(4, DATABASE.number(waiting));
      migration.rollback();
      for (var send : sends) {
        assertEquals(QUEUED, send.get().status());
      }
    }
    assertEquals(8, shop.take("orders").size());
    shop.context.close();
    Await.until("the private pool is closed", () -> DATABASE.number(sessions) == 0);
  }

  @Test
  void theCheckReadsOneRowOfEachPartition() {
    shop.start().context.getBean(Outbox.class).stop();
    // A small table's statistics make every plan look cheap.
    DATABASE.execute(
        "ALTER TABLE queen_outbox SET (autovacuum_enabled = false)",
        "ANALYZE queen_outbox",
        """
        INSERT INTO queen_outbox (sender, queue, partition, transaction_id, payload, headers)
        SELECT 'shop', 'orders', (ARRAY['ann', 'cat'])[n % 2 + 1], n, '0', '{}'
        FROM generate_series(1, 2000) AS n
        """);
    var messages =
        Stream.of("ann", "ann", "bob", "cat").map(NewMessage.of("orders", "job")::partition);
    assertEquals(
        List.of(DEFERRED, DEFERRED, QUEUED, DEFERRED),
        shop.queen().sendAll(messages.toList()).stream().map(Receipt::status).toList());
    // A session reports its counts when it ends.
    shop.close();
    var counts = " FROM pg_stat_user_indexes WHERE indexrelname = 'queen_outbox_partitions'";
    Await.until(
        "three lookups are reported", () -> DATABASE.number("SELECT idx_scan" + counts) == 3);
    assertEquals(2, DATABASE.number("SELECT idx_tup_read" + counts));
  }

  @Test
  void itFollowsTheApplicationToNewCredentials() {
    shop.start().close();
    shop = new Application(DATABASE, TestTenant.fresh());
    logInAs("first_lease");
    shop.start();
    placeAndCancel();
    shop.relayed("orders");

    logInAs("second_lease");
    shop.pool.getHikariPoolMXBean().softEvictConnections();
    DATABASE.execute("REVOKE ALL ON queen_outbox FROM first_lease");
    placeAndCancel();
  }

  private void logInAs(String role) {
    DATABASE.execute(
        "CREATE ROLE %1$s LOGIN PASSWORD '%1$s'".formatted(role),
        "GRANT ALL ON queen_outbox TO " + role);
    shop.pool.setCredentials(Credentials.of(role, role));
  }

  @Test
  void itFindsTheTableInASchemaThatAWrapperOfThePoolChooses() {
    DATABASE.execute("CREATE SCHEMA sales");
    shop.source =
        new DelegatingDataSource(shop.pool) {
          @Override
          public Connection getConnection() throws SQLException {
            var connection = super.getConnection();
            connection.setSchema("sales");
            connection.commit();
            return connection;
          }
        };
    shop.manager = new JdbcTransactionManager(shop.source);
    shop.pausePushes("orders", true);
    shop.start();
    place();
    assertEquals(DEFERRED, cancel().status());
    assertEquals(2, DATABASE.number("SELECT count(*) FROM sales.queen_outbox"));
  }

  /** Hides that the pool is HikariCP. */
  private void useAnotherPool() {
    shop.source =
        new DelegatingDataSource(shop.pool) {
          @Override
          public boolean isWrapperFor(Class<?> type) {
            return false;
          }
        };
    shop.manager = new JdbcTransactionManager(shop.source);
  }

  @Test
  void withAnotherPoolOnlyAThreadThatHoldsAConnectionSendsAtOnce() {
    useAnotherPool();
    shop.start();
    placeAndCancel();
    var reading = shop.transaction(PROPAGATION_REQUIRED);
    reading.setReadOnly(true);
    var outside = shop.transaction(PROPAGATION_NOT_SUPPORTED);
    shop.withRelayLocked(() -> {
      place();
      assertEquals(QUEUED, reading.execute(_ -> cancel()).status());
      shop.inTransaction(_ -> assertEquals(QUEUED, outside.execute(_ -> cancel()).status()));
    });
  }

  @Test
  void itThrowsIfTheTableCannotBeReadUnlessItNamesNoPartition() {
    shop.start();
    DATABASE.execute("DROP TABLE queen_outbox");
    assertThrows(DataAccessException.class, this::cancel);
    assertEquals(QUEUED, shop.queen().send("orders", "nobody's").status());
  }

  @Test
  void aProxiedSourceAndAManagerThatIsNoBeanHaveTheOutboxToo() {
    shop.source = new TransactionAwareDataSourceProxy(shop.pool);
    shop.start();
    placeAndCancel();
    assertEquals(List.of("placed", "cancelled"), shop.relayed("orders"));
    shop.withRelayLocked(() -> {
      new TransactionTemplate(new JdbcTransactionManager(shop.source))
          .executeWithoutResult(_ -> cancel());
      assertEquals(1, DATABASE.number("SELECT count(*) FROM queen_outbox"));
    });
  }

  @Test
  void withAnotherPoolAWebRequestWithJpaUsesTheConnectionOfItsEntityManager() {
    useAnotherPool();
    try (var factory = hibernate()) {
      shop.manager = new JpaTransactionManager(factory);
      shop.start();
      // As Spring's interceptor does around a request.
      try (var entities = factory.createEntityManager()) {
        TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
        placeAndCancel();
        place();
      } finally {
        TransactionSynchronizationManager.unbindResource(factory);
      }
      assertEquals(List.of("placed", "cancelled", "placed"), shop.relayed("orders"));
    }
  }

  private EntityManagerFactory hibernate() {
    var factory = new LocalContainerEntityManagerFactoryBean();
    factory.setDataSource(shop.source);
    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    factory.setPackagesToScan("no.entities");
    factory.afterPropertiesSet();
    return factory.getObject();
  }
}
