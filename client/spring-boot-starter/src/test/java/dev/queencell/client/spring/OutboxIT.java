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
import java.util.List;
import java.util.Map;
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

  private static void awaitError(Application shop, String text) {
    var health =
        Await.value(
            "health shows the error",
            () -> health(shop),
            found -> String.valueOf(found.getDetails().get("error")).contains(text));
    assertEquals("DEGRADED", health.getStatus().getCode());
  }

  private static double gauge(Application shop, String name) {
    var registry = new SimpleMeterRegistry();
    shop.context.getBean(MeterBinder.class).bindTo(registry);
    return registry.get(name).gauge().value();
  }

  /** Counts the sends that the cell's deduplication would hide. */
  private record Counting(Sender cell, AtomicInteger sends) implements Sender {
    @Override
    public Receipt send(NewMessage message) {
      sends.incrementAndGet();
      return cell.send(message);
    }

    @Override
    public Receipt send(NewMessage message, Duration timeout) {
      return send(message);
    }
  }

  @Test
  void twoInstancesSendEachJobOnceAndInItsPartitionsOrder() {
    var sender = new Counting(tenant.client(), new AtomicInteger());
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
    assertEquals(texts.size(), sender.sends().get());
    assertEquals("UP", health(both.getFirst()).getStatus().getCode());
  }

  @Test
  void aRowAtFaultIsSetAsideAndTheManualsSqlResendsIt() throws IOException {
    var shop = shop().start();
    var keepsAnHour = QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED).retentionSeconds(3_600);
    shop.cell.configure("orders", keepsAnHour);
    commit(
        shop,
        NewMessage.of("orders", "before"),
        NewMessage.of("orders", "too late").delay(Duration.ofDays(1)),
        NewMessage.of("orders", "after"));
    assertEquals(List.of("before", "after"), shop.relayed("orders"));
    awaitError(shop, "delaySeconds");
    assertEquals(1, gauge(shop, "queen.outbox.set.aside"));

    var page = Files.readString(Path.of("../../docs/developers/java-client.md"));
    var resend = Pattern.compile("UPDATE queen_outbox [^;]*;").matcher(page).results();
    DATABASE.execute(
        "UPDATE queen_outbox SET due_at = NULL", resend.findFirst().orElseThrow().group());
    assertEquals(List.of("too late"), shop.relayed("orders"));
    assertEquals("UP", health(shop).getStatus().getCode());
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
    assertEquals(239, gauge(shop, "queen.outbox.waiting"));

    shop.pausePushes("a-paused", false);
    shop.cell.configure("b-full", QueueOptions.UNCHANGED.with("maxSize", 1_000));
    assertEquals(texts, shop.relayed("a-paused"));
    assertEquals(texts, shop.relayed("b-full"));
    assertEquals(0, gauge(shop, "queen.outbox.set.aside"));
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
    DATABASE.execute(sqlOfRefusedStart());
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
    var text = assertThrows(BeanCreationException.class, asClerk()::start).getMessage();
    assertTrue(text.contains("run this SQL"), text);
    return text.substring(text.indexOf('\n'));
  }
}
