package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.SkippingBroker;
import dev.queencell.endtoend.DrawnWorker.Habit;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.features.incident.IncidentWatch;
import dev.queencell.state.store.Database;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SkippingDatabaseClock;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSeed;
import java.net.URI;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests who is notified of an incident, and when. A real broker and the real checks run on skipped
 * time, after a forward step of the wall clock.
 */
@Timeout(600)
class IncidentNoticesIT {
  private record Notice(String reason, int minute) {}

  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private static final int THRESHOLD_MINUTES = 5;
  private static final int DAY_MINUTES = 24 * 60;

  private final Random random = new Random(TestSeed.get());
  private ApiClient client;
  private SkippingBroker broker;
  private SkippingDatabaseClock clock;
  private Database state;
  private IncidentWatch watch;
  private Instant start;

  @BeforeEach
  void open(@TempDir Path spool) throws Exception {
    System.out.println("seed " + TestSeed.get());
    clock = SkippingDatabaseClock.install(DATABASE.dataSource(), Instant.now());
    state =
        Database.open(
            new DatabaseAddress(DATABASE.jdbcUrl(), DATABASE.user(), DATABASE.password()));
    watch = new IncidentWatch(new TransactionRunner(state, _ -> {}), THRESHOLD_MINUTES * 60);
    broker = new SkippingBroker(DATABASE, spool);
    client = new ApiClient(URI.create(broker.url())).with("content-type", "application/json");
    broker.stepWallClock(Duration.ofHours(2));
    start = broker.instant();
    DATABASE.rows(
        "INSERT INTO queen_proxy.cells (slug, base_url) VALUES ('one', '%s') RETURNING id"
            .formatted(broker.url()));
  }

  @AfterEach
  void close() {
    client.close();
    broker.close();
    state.close();
  }

  @Test
  void everyDeadWorkerIsReportedSoonAndThenDailyAndNoHealthyOneEver() throws SQLException {
    var workers = new ArrayList<DrawnWorker>();
    for (var habit : Habit.values()) {
      workers.add(worker("t" + workers.size(), habit));
    }
    var rejecting = worker("rejecting", Habit.KEEPS_UP);
    for (int minute = 0; minute <= 2 * DAY_MINUTES + 60; minute += minutesAfter(minute)) {
      clock.set(start.plus(Duration.ofMinutes(minute)));
      for (var worker : workers) {
        worker.act(minute);
      }
      if (minute == 0 || minute >= 60) {
        rejectJobs(rejecting, minute == 60 ? 20 : 1);
      }
      watch.run();
      // However long a round takes, two checks must be no closer on the broker's clock than on the
      // database's: a dead worker would seem alive at both.
      broker.skip(Duration.ofMinutes(minutesAfter(minute)));
    }

    for (int i = 0; i < workers.size(); i++) {
      assertNotices(workers.get(i), notices("t" + i));
    }
    assertEquals(
        List.of(0, 60, DAY_MINUTES + 60, 2 * DAY_MINUTES + 60),
        notices("rejecting").stream().map(Notice::minute).toList(),
        "dead letters are mailed at first, at a burst, and daily");
  }

  private static int minutesAfter(int minute) {
    return minute < 60 ? 1 : 6 * 60;
  }

  private static void rejectJobs(DrawnWorker worker, int count) {
    worker.push(count);
    for (int i = 0; i < count; i++) {
      worker.work(1, "dlq");
    }
    worker.work(1, "completed");
  }

  private static void assertNotices(DrawnWorker worker, List<Notice> notices) {
    var story = worker + ": " + notices;
    var expected = new ArrayList<>(List.of("no_consumer", "no_consumer", "no_consumer"));
    if (worker.habit == Habit.TOO_SLOW || worker.habit == Habit.FAILS) {
      expected.addFirst(worker.habit == Habit.FAILS ? "failing" : "behind");
    }
    assertEquals(expected, notices.stream().map(Notice::reason).toList(), story);
    assertTrue(notices.getFirst().minute >= THRESHOLD_MINUTES, story);
    var minutes = notices.stream().skip(notices.size() - 3L).map(Notice::minute).toList();
    int delay = minutes.getFirst() - worker.deathMinute;
    assertTrue(delay > 0 && delay <= 2 * THRESHOLD_MINUTES + 1, story);
    assertEquals(List.of(DAY_MINUTES + 60, 2 * DAY_MINUTES + 60), minutes.subList(1, 3), story);
  }

  private DrawnWorker worker(String slug, Habit habit) {
    var tenant =
        DATABASE
            .rows(
                """
                WITH tenant AS (INSERT INTO queen_proxy.tenants (slug, name) VALUES ('%1$s', '%1$s') RETURNING id)
                INSERT INTO queen_proxy.clusters (tenant_id, cell_id, plan_id, slug)
                SELECT tenant.id, c.id, p.id, '%1$s' FROM tenant, queen_proxy.cells c, queen_proxy.plans p WHERE p.code = 'free'
                RETURNING broker_tenant_uuid\
                """
                    .formatted(slug))
            .getFirst();
    return new DrawnWorker(habit, random, client.as(UUID.fromString(tenant)));
  }

  private List<Notice> notices(String slug) {
    return DATABASE
        .rows(
            """
            SELECT coalesce(incident ->> 'reason', incident ->> 'kind') || ' ' || round(extract(epoch FROM created_at - '%s') / 60)
            FROM queen_proxy.outbox, jsonb_array_elements(payload -> 'incidents') incident
            WHERE payload ->> 'slug' = '%s' ORDER BY created_at\
            """
                .formatted(start, slug))
        .stream()
        .map(row -> row.split(" ", -1))
        .map(words -> new Notice(words[0], Integer.parseInt(words[1])))
        .toList();
  }
}
