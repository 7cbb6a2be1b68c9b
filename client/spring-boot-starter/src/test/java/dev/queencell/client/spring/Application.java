package dev.queencell.client.spring;

import com.zaxxer.hikari.HikariDataSource;
import dev.queencell.client.Codec;
import dev.queencell.client.Message;
import dev.queencell.client.PopRequest;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.junit.TestTenant;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with the starter and a real PostgreSQL, on a tenant of the real broker. */
final class Application implements AutoCloseable {
  @EnableTransactionManagement
  static class Events {
    @TransactionalEventListener
    void afterCommit(Runnable work) {
      work.run();
    }
  }

  final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
  final HikariDataSource pool = new HikariDataSource();
  final Map<String, Object> properties = new HashMap<>();
  final QueenClient cell;

  /** The bean that stands for the pool. */
  DataSource source = pool;

  PlatformTransactionManager manager = new JdbcTransactionManager(pool);

  private final TestDatabase database;

  Application(TestDatabase database, TestTenant tenant) {
    this.database = database;
    cell = tenant.client();
    tenant.properties((name, value) -> properties.put(name, value.get()));
    properties.put("spring.application.name", "shop");
    pool.setJdbcUrl(database.jdbcUrl());
    pool.setUsername(database.user());
    pool.setPassword(database.password());
    pool.setMinimumIdle(0);
    // Such a pool discards whatever is written after a commit.
    pool.setAutoCommit(false);
  }

  Application start(Class<?>... beans) {
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("test", properties));
    context.registerBean(DataSource.class, () -> source);
    context.registerBean(PlatformTransactionManager.class, () -> manager);
    context.register(Events.class);
    List.of(beans).forEach(context::register);
    context.register(QueenAutoConfiguration.class);
    context.refresh();
    return this;
  }

  QueenTemplate queen() {
    return context.getBean(QueenTemplate.class);
  }

  TransactionTemplate transaction(int propagation) {
    var template = new TransactionTemplate(manager);
    template.setPropagationBehavior(propagation);
    return template;
  }

  void inTransaction(Consumer<TransactionStatus> work) {
    transaction(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(work);
  }

  /** Runs the work in a {@link TransactionalEventListener}. */
  void afterCommit(Runnable work) {
    context.publishEvent(work);
  }

  /** Runs the work while no relay can send. */
  void withRelayLocked(Runnable work) {
    try (var connection = database.dataSource().getConnection();
        var lock = connection.createStatement()) {
      lock.execute("SELECT pg_advisory_lock('queen_outbox'::regclass::oid::int, hashtext('shop'))");
      work.run();
      lock.execute("SELECT pg_advisory_unlock_all()");
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  void pausePushes(String queue, boolean isPaused) {
    cell.configure(queue, QueueOptions.UNCHANGED.with("paused", Map.of("pushes", isPaused)));
  }

  /** Takes the jobs that a queue has now. */
  List<Message<String>> take(String queue) {
    var jobs = new ArrayList<Message<String>>();
    var pop = PopRequest.fromQueue(queue).batch(1_000).autoAck();
    try {
      for (var some = cell.pop(pop); !some.messages().isEmpty(); some = cell.pop(pop)) {
        for (var popped : some.messages()) {
          jobs.add(new Message<>(popped.decode(Codec.TEXT), popped));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return jobs;
  }

  /** Takes the payloads of a queue, once the outbox has nothing more to send there. */
  List<String> relayed(String queue) {
    var waiting =
        "SELECT count(*) FROM queen_outbox WHERE NOT set_aside AND queue = '" + queue + "'";
    if (context.getBeanProvider(Outbox.class).getIfAvailable() != null) {
      Await.until("all is relayed", () -> database.number(waiting) == 0);
    }
    return take(queue).stream().map(Message::payload).toList();
  }

  @Override
  public void close() {
    context.close();
    pool.close();
  }
}
