package dev.queencell.client.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.Codec;
import dev.queencell.client.DeliveryMode;
import dev.queencell.client.JobQuery;
import dev.queencell.client.JobState;
import dev.queencell.client.Message;
import dev.queencell.client.NewMessage;
import dev.queencell.client.QueueOptions;
import dev.queencell.client.Receipt;
import dev.queencell.client.RecordingSender;
import dev.queencell.client.Sender;
import dev.queencell.client.junit.TestTenant;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.SenderContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests the outbox's table and its relay, on a real PostgreSQL and the real broker. */
@Timeout(120)
class OutboxIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private final TestTenant tenant = TestTenant.fresh();
  private final List<Application> shops = new ArrayList<>();

  /** Outside of a test, whose time limit it would use up on a busy machine. */
  @BeforeAll
  static void startBroker() {
    TestTenant.fresh().url();
  }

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

  /** An instance that has stopped relaying, as if it were killed after each commit. */
  private static Application withoutRelay(Application started) {
    started.context.getBean(Outbox.class).stop();
    return started;
  }

  private static void commit(Application shop, NewMessage... messages) {
    shop.inTransaction(_ -> shop.queen().sendAll(List.of(messages)));
  }

  private static Health health(Application shop) {
    return shop.context.getBean("queenOutboxHealthIndicator", OutboxHealth.class).health();
  }

  private static void awaitStatus(Application shop, String status) {
    Await.value("health follows", () -> health(shop).getStatus().getCode(), status::equals);
  }

  private static void awaitError(Application shop, String text) {
    var health =
        Await.value(
            "health shows the error",
            () -> health(shop),
            found -> String.valueOf(found.getDetails().get("error")).contains(text));
    assertEquals("DEGRADED", health.getStatus().getCode());
  }

  private static void awaitGauge(Application shop, String name, Double value) {
    var registry = new SimpleMeterRegistry();
    shop.context.getBean(MeterBinder.class).bindTo(registry);
    Await.value(name, registry.get(name).gauge()::value, value::equals);
  }

  /** Reports each send, also those that the cell's deduplication would hide. */
  private record Watched(Sender cell, Runnable beforeSend) implements Sender {
    @Override
    public Receipt send(NewMessage message) {
      beforeSend.run();
      return cell.send(message);
    }

    @Override
    public Receipt send(NewMessage message, Duration timeout) {
      return send(message);
    }
  }

  @Test
  void twoInstancesSendEachJobOnceAndInItsPartitionsOrder() {
    var sends = new AtomicInteger();
    var sender = new Watched(tenant.client(), sends::incrementAndGet);
    var both = List.of(shop(), shop());
    for (var shop : both) {
      shop.context.registerBean(QueenTemplate.class, () -> new QueenTemplate(sender, Codec::json));
      shop.start();
    }
    var texts = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
    for (int i = 0; i < texts.size(); i++) {
      commit(both.get(i % 2), NewMessage.of("orders", texts.get(i)).partition("ann"));
    }
    assertEquals(texts, both.getFirst().relayed("orders"));
    assertEquals(texts.size(), sends.get());
    awaitStatus(both.getFirst(), "UP");
  }

  @Test
  void aRowAtFaultIsSetAsideAndTheManualsSqlResendsIt() throws IOException {
    var shop = shop().start();
    var keepsAnHour = QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED).retentionSeconds(3_600);
    shop.cell.configure("orders", keepsAnHour);
    commit(
        shop,
        NewMessage.of("orders", "before"),
        NewMessage.of("orders", "too late").partition("ann").delay(Duration.ofDays(1)),
        NewMessage.of("orders", "after"));
    assertEquals(List.of("before", "after"), shop.relayed("orders"));
    awaitError(shop, "delaySeconds");
    awaitGauge(shop, "queen.outbox.set.aside", 1.0);

    var page = Files.readString(Path.of("../../docs/developers/spring.md"));
    var resend = Pattern.compile("UPDATE queen_outbox [^;]*;").matcher(page).results();
    DATABASE.execute(
        "UPDATE queen_outbox SET due_at = NULL", resend.findFirst().orElseThrow().group());
    assertEquals(List.of("too late"), shop.relayed("orders"));
    awaitStatus(shop, "UP");
  }

  @Test
  void aDelayThatItsQueueRefusesIsWaitedForInTheTableAndHoldsBackNothing() {
    var shop = shop().start();
    shop.cell.configure("orders", QueueOptions.UNCHANGED.delivery(DeliveryMode.SPAN));
    var reminder = NewMessage.of("orders", "remind").delay(Duration.ofDays(1));
    shop.withRelayLocked(() -> {
      commit(shop, Collections.nCopies(60, reminder).toArray(NewMessage[]::new));
      DATABASE.execute("UPDATE queen_outbox SET created_at = created_at - interval '1 hour'");
      commit(shop, NewMessage.of("orders", "at once"));
    });
    Await.until("one is sent", () -> DATABASE.number("SELECT count(*) FROM queen_outbox") == 60);
    awaitGauge(shop, "queen.outbox.waiting", 60.0);
    assertEquals(List.of("at once"), shop.take("orders").stream().map(Message::payload).toList());
    awaitGauge(shop, "queen.outbox.age", 0.0);
    awaitStatus(shop, "UP");

    DATABASE.execute("UPDATE queen_outbox SET due_at = now()");
    assertEquals(Collections.nCopies(60, "remind"), shop.relayed("orders"));
  }

  @Test
  void gaugesAndHealthDoNotWaitForTheDatabase() {
    var shop = shop();
    shop.pool.setMaximumPoolSize(1);
    shop.pool.setConnectionTimeout(Duration.ofHours(1).toMillis());
    awaitStatus(shop.start(), "UP");
    shop.inTransaction(_ ->
        CompletableFuture.runAsync(
                () -> {
                  awaitGauge(shop, "queen.outbox.waiting", 0.0);
                  awaitStatus(shop, "UP");
                })
            .orTimeout(1, TimeUnit.MINUTES)
            .join());
    DATABASE.execute("DROP TABLE queen_outbox");
    awaitGauge(shop, "queen.outbox.waiting", Double.NaN);
    awaitStatus(shop, "DOWN");
  }

  @Test
  void theRelayOutlivesAnErrorAndReadsCommittedWithoutChangingItsSession() {
    var levels = new CopyOnWriteArrayList<String>();
    var shop = shop();
    shop.pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
    var both =
        "SELECT current_setting('transaction_isolation') || ', then ' ||"
            + " current_setting('default_transaction_isolation')";
    var sender =
        new Watched(
            shop.cell,
            () -> {
              levels.add(new JdbcTemplate(shop.pool).queryForObject(both, String.class));
              if (levels.size() == 1) {
                throw new StackOverflowError("in the sender");
              }
            });
    shop.context.registerBean(QueenTemplate.class, () -> new QueenTemplate(sender, Codec::json));
    commit(shop.start(), NewMessage.of("orders", "job"));
    assertEquals(List.of("job"), shop.relayed("orders"));
    assertEquals(Collections.nCopies(2, "read committed, then serializable"), levels);
  }

  @Test
  void aPausedAndAFullQueueWaitAndHoldNoOtherQueue() {
    var shop = shop().start();
    shop.pausePushes("a-paused", true);
    shop.cell.configure(
        "b-full", QueueOptions.UNCHANGED.with("maxSize", 1).with("backPressure", true));
    var texts = IntStream.range(0, 120).mapToObj(Integer::toString).toList();
    for (var queue : List.of("a-paused", "b-full", "open")) {
      commit(
          shop, texts.stream().map(text -> NewMessage.of(queue, text)).toArray(NewMessage[]::new));
    }
    assertEquals(texts, shop.relayed("open"));
    awaitError(shop, "paused");
    awaitGauge(shop, "queen.outbox.waiting", 239.0);

    shop.pausePushes("a-paused", false);
    shop.cell.configure("b-full", QueueOptions.UNCHANGED.with("maxSize", 1_000));
    assertEquals(texts, shop.relayed("a-paused"));
    assertEquals(texts, shop.relayed("b-full"));
    assertEquals(0, DATABASE.number("SELECT count(*) FROM queen_outbox"));
  }

  @Test
  void theJobsOfAnOutageAreSentByTheNextInstance() {
    var cutOff = shop();
    cutOff.properties.put("queen.url", "http://127.0.0.1:" + Ports.free());
    cutOff.start();
    cutOff.inTransaction(_ -> {
      cutOff.queen().send("orders", "in the transaction");
      cutOff.afterCommit(() -> cutOff.queen().send("orders", "in an event listener"));
    });
    awaitError(cutOff, "not delivered");
    cutOff.close();
    assertEquals(
        List.of("in the transaction", "in an event listener"), shop().start().relayed("orders"));
  }

  @Test
  void aProgramThatEndsSendsItsJobsFirst() {
    var shop = shop().start();
    var many = IntStream.range(0, 120).mapToObj(i -> NewMessage.of("orders", "job " + i));
    commit(shop, many.toArray(NewMessage[]::new));
    shop.close();
    assertEquals(120, shop.take("orders").size());
  }

  static class Tracing {
    static String parent(int span) {
      return "00-%s-%016x-01".formatted("ab".repeat(16), span);
    }

    /** Gives each observed send the next span. */
    @Bean
    ObservationRegistry registry() {
      var spans = new AtomicInteger();
      var registry = ObservationRegistry.create();
      registry
          .observationConfig()
          .observationHandler(
              new ObservationHandler<SenderContext<Object>>() {
                @Override
                public boolean supportsContext(Observation.Context context) {
                  return context instanceof SenderContext;
                }

                @Override
                public void onStart(SenderContext<Object> send) {
                  send.getSetter()
                      .set(send.getCarrier(), "traceparent", parent(spans.incrementAndGet()));
                }
              });
      return registry;
    }
  }

  @Test
  void aJobKeepsItsPayloadItsHeadersItsTraceAndItsDueTime() {
    var shop = withoutRelay(shop().start(Tracing.class));
    shop.cell.configure("orders", QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED));
    var text = "\0 ä 👑 '";
    commit(
        shop,
        NewMessage.of("orders", text).header("note", text).delay(Duration.ofHours(1)),
        NewMessage.of("orders", "later").transactionId("later").delay(Duration.ofHours(2)));
    DATABASE.execute("UPDATE queen_outbox SET due_at = due_at - interval '1 hour'");
    shop.context.getBean(Outbox.class).start();
    Await.until("all is relayed", () -> DATABASE.number("SELECT count(*) FROM queen_outbox") == 0);

    var due = shop.take("orders");
    assertEquals(List.of(text), due.stream().map(Message::payload).toList());
    assertEquals(Map.of("note", text, "traceparent", Tracing.parent(1)), due.getFirst().headers());
    assertEquals(JobState.State.SCHEDULED, shop.cell.job(JobQuery.of("orders", "later")).state());
  }

  static class OwnTemplate {
    @Bean
    RecordingSender recorded() {
      return new RecordingSender();
    }

    @Bean
    QueenTemplate partner(RecordingSender recorded) {
      return new QueenTemplate(recorded, Codec::json);
    }
  }

  @Test
  void aRowIsSentOnlyByTheApplicationAndTheTemplateThatWroteIt() {
    commit(withoutRelay(shop().start(OwnTemplate.class)), NewMessage.of("orders", "partner's"));
    var neighbour = shop();
    neighbour.properties.put("spring.application.name", "neighbour");
    commit(withoutRelay(neighbour.start()), NewMessage.of("orders", "neighbour's"));

    var restarted = shop().start(OwnTemplate.class);
    var recorded = restarted.context.getBean(RecordingSender.class);
    restarted.close();
    assertEquals(
        List.of("partner's"),
        recorded.sent("orders", String.class).stream().map(Message::payload).toList());
    assertEquals(List.of(), restarted.take("orders"));
    assertEquals(List.of("neighbour"), DATABASE.rows("SELECT sender FROM queen_outbox"));
  }

  @Test
  void anApplicationNeedsANameAndAdoptsNoRowsWithoutOne() {
    var unnamed = shop();
    unnamed.properties.remove("spring.application.name");
    assertTrue(refusedStart(unnamed).contains("spring.application.name=application"));
    DATABASE.execute(
        """
        INSERT INTO queen_outbox (sender, queue, transaction_id, payload, headers, created_at)
        VALUES ('application', 'orders', 'left', '"left"', '{}', now() - interval '1 hour')
        """);

    try (var log = new Log(BacklogWatch.class);
        var named = shop().start()) {
      Await.until("it warns", () -> log.text().contains("1 jobs of an application"));
      assertEquals(List.of(), named.take("orders"));
    }

    var heir = shop();
    heir.properties.put("spring.application.name", "application");
    assertEquals(List.of("left"), heir.start().relayed("orders"));
  }

  @Test
  void aDatabaseThatIsAwayFailsTheStartWithTheWayOut() {
    var shop = shop();
    shop.pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:%d/shop".formatted(Ports.free()));
    refusedStart(shop);
  }

  private static String refusedStart(Application shop) {
    var text = assertThrows(BeanCreationException.class, shop::start).getMessage();
    assertTrue(text.contains("queen.outbox-enabled=false"), text);
    return text;
  }

  static class Migrations extends DataSourceScriptDatabaseInitializer {
    long tablesBefore = -1;

    Migrations(DataSource source) {
      super(source, new DatabaseInitializationSettings());
    }

    @Override
    public boolean initializeDatabase() {
      tablesBefore = DATABASE.number("SELECT count(to_regclass('queen_outbox'))");
      return true;
    }
  }

  @Test
  void theTableIsCreatedAfterTheMigrations() {
    var shop = shop();
    // Only a dependency puts these migrations before the starter's beans.
    shop.context.registerBean(Migrations.class, migrations -> migrations.setLazyInit(true));
    shop.start(Migrating.class);
    assertEquals(0, shop.context.getBean(Migrations.class).tablesBefore);
  }

  @Import(DatabaseInitializationDependencyConfigurer.class)
  static class Migrating {}

  @Test
  void aUserWhoMayNotCreateOrUseTheTableGetsTheSqlToRun() {
    DATABASE.execute("CREATE ROLE clerk LOGIN PASSWORD '%s'".formatted(DATABASE.password()));
    var migration = sqlOfRefusedStart();
    DATABASE.execute("BEGIN; SET LOCAL search_path = '';" + migration + "COMMIT", migration);
    DATABASE.execute("REVOKE DELETE ON queen_outbox FROM clerk");
    DATABASE.execute(sqlOfRefusedStart());
    var shop = asClerk().start();
    commit(shop, NewMessage.of("orders", "job"));
    assertEquals(List.of("job"), shop.relayed("orders"));
  }

  private Application asClerk() {
    var shop = shop();
    shop.pool.setUsername("clerk");
    return shop;
  }

  private String sqlOfRefusedStart() {
    var text = refusedStart(asClerk());
    assertTrue(text.contains("run this SQL"), text);
    return text.substring(text.indexOf('\n'));
  }
}
