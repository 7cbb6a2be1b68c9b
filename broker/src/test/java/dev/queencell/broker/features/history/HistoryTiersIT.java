package dev.queencell.broker.features.history;

import static java.time.temporal.ChronoUnit.DAYS;
import static java.time.temporal.ChronoUnit.HOURS;
import static java.time.temporal.ChronoUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.HistoryTiers;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.platform.series.Ageing;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests how the broker stores a queue's history, and how it downsamples and deletes old rows. */
@Timeout(120)
class HistoryTiersIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();
  @RegisterExtension static final TestDatabase OLD = TestDatabase.empty();

  private static final String ALL_ROWS =
      "(TABLE queen.queue_minutes UNION ALL TABLE queen.queue_hours UNION ALL TABLE queen.queue_days)";

  /** Each count has the number of its column, so that a mix-up of columns shows. */
  private static final String COUNTS =
      IntStream.rangeClosed(1, QueueCount.SIZE)
          .mapToObj(Integer::toString)
          .collect(Collectors.joining(", "));

  private final SkippingHost host = new SkippingHost();
  private final Instant today = Instant.now().truncatedTo(DAYS);
  private OwnerEngine engine;
  private ApiFixture api;
  private ApiClient client;
  private ApiClient neighbour;

  @BeforeEach
  void open() throws Exception {
    DATABASE.reset();
    engine = ApiFixture.engineOn(DATABASE, host);
    api = new ApiFixture(engine, true);
    client = api.asNewTenant();
    neighbour = api.asNewTenant();
    client.configure("q", "{}");
    neighbour.configure("q", "{}");
  }

  @AfterEach
  void close() {
    engine.close();
    api.close();
  }

  @Test
  void emptyPopsAreStoredOnlyWithAMinuteInWhichMoreHappened() {
    host.skip(engine, Duration.between(host.instant(), nextMinute()));
    neighbour.pop("q", "");
    for (int pops = 0; pops < 2; pops++) {
      client.pop("q", "");
      refresh();
    }
    assertEquals(0, number("SELECT count(*) FROM queen.queue_minutes"));
    assertEquals(0, number("SELECT count(*) FROM queen.cell_minutes"));

    client.push("q", "p", "1");
    refresh();
    client.popPath("pop/queue/q/partition/none");
    refresh();
    assertEquals(1, number("SELECT count(*) FROM queen.queue_minutes"));
    assertEquals(3, number("SELECT sum(pop_empty) FROM queen.queue_minutes"));
    assertEquals(1, number("SELECT count(*) FROM queen.cell_minutes"));
  }

  @Test
  void minutesBecomeHoursAndDaysAndTheResponsesKeepTheirSums() {
    for (int daysAgo : new int[] {3, 200, 600}) {
      addMinutes(client, today.minus(daysAgo, DAYS), 150);
      addMinutes(neighbour, today.minus(daysAgo, DAYS), 7);
    }
    var span =
        "workload?groupBy=all&from=%s&to=%s"
            .formatted(today.minus(365, DAYS), today.minus(1, DAYS).minusMillis(1));
    var before = ask(client, span).at("/rows/0/window");
    assertEquals(2 * 300, before.get("pushMessages").intValue());

    Await.until(
        "history has aged",
        () -> {
          host.skip(engine, Duration.ofHours(1));
          return number("SELECT count(*) FROM " + ALL_ROWS + " t") == 6;
        });

    assertEquals(3 + 1, number("SELECT count(*) FROM queen.queue_hours"));
    assertEquals(1 + 1, number("SELECT count(*) FROM queen.queue_days"));
    var after = ask(client, span);
    assertEquals(before, after.at("/rows/0/window"));
    assertEquals(1440, after.get("bucketMinutes").intValue());
    assertEquals(2 * 14, ask(neighbour, span).at("/rows/0/window/pushMessages").intValue());
  }

  @Test
  void aSpanWithinAnOldHourReturnsTheWholeHour() {
    var hour = today.minus(3, DAYS).plus(1, HOURS);
    addMinutes(client, hour.minus(1, HOURS), 180);
    ageAllMinutes();
    var span = "queue-ops?from=%s&to=%s".formatted(hour.plus(10, MINUTES), hour.plus(20, MINUTES));
    var response = ask(client, span);
    assertEquals(60, response.get("bucketMinutes").intValue());
    assertEquals(hour, Instant.parse(response.at("/timeRange/from").stringValue()));
    assertEquals(
        hour.plus(1, HOURS).minusMillis(1),
        Instant.parse(response.at("/timeRange/to").stringValue()));
    assertEquals(1, response.get("series").size());
    assertEquals(2 * 60, response.at("/series/0/pushMessages").intValue());
    assertEquals(2 / 60.0, response.at("/series/0/pushPerSecond").doubleValue(), 1e-9);
    assertEquals(1, ask(neighbour, span).get("bucketMinutes").intValue());
  }

  @Test
  void allHistoryGoesWithItsQueueAndNoneOfTheNeighbour() {
    // In different slots, where the rows of both have the same ctids.
    for (int daysAgo : new int[] {2, 150}) {
      addMinutes(client, today.minus(daysAgo, DAYS), 1);
    }
    for (int daysAgo : new int[] {30, 300}) {
      addMinutes(neighbour, today.minus(daysAgo, DAYS), 1);
    }
    ageAllMinutes();
    assertEquals(200, client.delete("resources/queues/q").status());
    Await.until(
        "the queue is reclaimed", () -> number("SELECT count(*) FROM queen.queue_reclaims") == 0);
    assertEquals(2, number("SELECT count(*) FROM " + ALL_ROWS + " t"));
    assertEquals(2, ask(neighbour, "queue-ops?from=2020-01-01").get("series").size());
  }

  @Test
  void theMinutesOfAnEarlierVersionAreAddedUpAfterTheUpgrade() throws SQLException {
    Flyway.configure()
        .dataSource(OLD.dataSource())
        .schemas("queen")
        .locations("classpath:db/queen")
        .target("36")
        .load()
        .migrate();
    long now = Instant.now().getEpochSecond() / 60;
    number(
        OLD,
        """
        INSERT INTO queen.queue_minutes SELECT 1, %1$d - n, %2$s FROM generate_series(1, 43200) AS n;
        INSERT INTO queen.cell_minutes SELECT %1$d - n * 1440, 1, 1, 1, 1, 1 FROM unnest('{89,114}'::int[]) AS n\
        """
            .formatted(now, COUNTS));
    BrokerDatabase.migrate(OLD.dataSource());
    age(OLD);
    assertEquals(2 * 43_200, number(OLD, "SELECT sum(push_messages) FROM " + ALL_ROWS + " t"));
    assertTrue(number(OLD, "SELECT count(*) FROM queen.queue_minutes") <= 30 * 60);
    assertEquals(1, number(OLD, "SELECT count(*) FROM queen.cell_minutes"));
  }

  private Instant nextMinute() {
    return host.instant().truncatedTo(MINUTES).plus(1, MINUTES);
  }

  private void refresh() {
    api.post("stats/refresh", "");
  }

  private static JsonNode ask(ApiClient who, String report) {
    return who.get("analytics/" + report).json();
  }

  private static void addMinutes(ApiClient who, Instant from, int count) {
    number(
        """
        INSERT INTO queen.queue_minutes
        SELECT id, %d + n, %s FROM queen.queues, generate_series(0, %d) AS n WHERE tenant = '%s'\
        """
            .formatted(from.getEpochSecond() / 60, COUNTS, count - 1, who.tenant()));
  }

  /** The broker's own first run may hold a slot at the same time. */
  private static void ageAllMinutes() {
    Await.until(
        "the minutes are added up",
        () -> {
          age(DATABASE);
          return number("SELECT count(*) FROM queen.queue_minutes") == 0;
        });
  }

  private static void age(TestDatabase database) {
    try (var session = database.connect()) {
      Ageing.run(session, HistoryTiers.ALL, Instant.now(), _ -> true);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static long number(String sql) {
    return number(DATABASE, sql);
  }

  /** The number that a statement gives, or 0. */
  private static long number(TestDatabase database, String sql) {
    try (var session = database.connect();
        var statement = session.createStatement()) {
      return statement.execute(sql) && statement.getResultSet().next()
          ? statement.getResultSet().getLong(1)
          : 0;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
