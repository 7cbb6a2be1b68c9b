package dev.queencell.client.spring;

import static dev.queencell.client.PushStatus.DEFERRED;
import static dev.queencell.client.PushStatus.QUEUED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;

import dev.queencell.client.NewMessage;
import dev.queencell.client.Receipt;
import dev.queencell.client.junit.TestTenant;
import dev.queencell.testsupport.TestDatabase;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that a send outside a transaction overtakes no row of its partition in the outbox. */
@Timeout(120)
class PlainSendsIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private Application shop;

  @BeforeEach
  void prepare() {
    DATABASE.execute("DROP TABLE IF EXISTS queen_outbox");
    shop = new Application(DATABASE, TestTenant.fresh());
    // A thread that asks for a second connection never gets one.
    shop.pool.setMaximumPoolSize(1);
  }

  @AfterEach
  void stop() {
    shop.close();
  }

  private void place() {
    shop.inTransaction(_ -> shop.queen().send("orders", "ann", "placed"));
  }

  private Receipt cancel() {
    return shop.queen().send("orders", "ann", "cancelled");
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
  void aThreadThatHoldsAConnectionSendsAtOnce() {
    shop.start();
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
  void aWebRequestWithJpaUsesTheConnectionOfItsEntityManager() {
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
    factory.setDataSource(shop.pool);
    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    factory.setPackagesToScan("no.entities");
    factory.afterPropertiesSet();
    return factory.getObject();
  }
}
