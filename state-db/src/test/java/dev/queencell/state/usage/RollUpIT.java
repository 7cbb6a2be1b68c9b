package dev.queencell.state.usage;

import static java.time.temporal.ChronoUnit.DAYS;
import static java.time.temporal.ChronoUnit.HOURS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateSchema;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.purge.Sweeps;
import dev.queencell.state.store.Database;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.SkippingDatabaseClock;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that rolling old usage up into coarser periods changes no total, even if the roll-up fails.
 */
class RollUpIT {
  private static final Instant START = Instant.parse("2031-03-10T00:00:00Z");

  /** The first six hours are expired, and their slot is not the one being written. */
  private static final Instant LATER = START.plus(30, HOURS);

  private static final String ROWS = "SELECT count(*) FROM queen_proxy.";

  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  @RegisterExtension static final TestDatabase OLD = TestDatabase.empty();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  private static RunningState state;
  private static Database database;
  private static SkippingDatabaseClock clock;
  private static String cluster;

  @BeforeAll
  static void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of());
    cluster = state.tenant("acme");
    clock = SkippingDatabaseClock.install(DATABASE.dataSource(), START);
    state.restartWith("QUEEN_PROXY_USAGE_KEEP_DAYS", "3650");
    database = open(DATABASE);
  }

  @AfterAll
  static void stop() {
    database.close();
    state.close();
  }

  /** 180 messages in the first three hours, one each minute. */
  @BeforeEach
  void use() throws SQLException {
    state.execute(
        """
        SET search_path = queen_proxy; SET queencell.announces = 'on';
        TRUNCATE usage_minutes, usage_hours, usage_days, usage_batches, refusal_minutes, tally_days;
        DELETE FROM usage_months\
        """);
    clock.set(START.plus(3, HOURS));
    state.usage(UUID.randomUUID(), minutes(START, 180));
  }

  @Test
  void anExpiredSlotIsAddedUpToHoursAndGivesItsDiskBack() throws SQLException {
    var invoice = invoice();
    rollUpAt(LATER.minusSeconds(1), 1);
    assertEquals(180, state.count(ROWS + "usage_minutes"), "minutes are kept for a whole day");
    rollUpAt(LATER, 1);
    assertEquals(0, minutesBytes());
    var rows = week();
    assertEquals(3, rows.size());
    assertEquals(START.toString(), rows.at("/0/minute").stringValue());
    assertEquals(60, rows.at("/0/minutes").intValue());
    assertEquals(600, rows.at("/0/bytes_in").intValue());
    assertEquals(180, messagesOfWeek());
    rollUpAt(START.plus(10, DAYS), 1);
    assertEquals(0, state.count(ROWS + "usage_hours"));
    assertEquals(invoice, invoice());
  }

  @Test
  void aLateBatchAddsToItsHourAndItsDayAndLeavesTheYoungMinutesOfItsSlot() throws SQLException {
    rollUpAt(LATER, 1);
    var sameSlot = START.plus(36, HOURS);
    clock.set(sameSlot.plus(1, HOURS));
    state.usage(UUID.randomUUID(), minutes(sameSlot, 5));
    state.usage(UUID.randomUUID(), minutes(START, 7));
    assertEquals(192, messagesOfWeek());
    rollUpAt(sameSlot.plus(6, HOURS), 1);
    assertEquals(5, state.count(ROWS + "usage_minutes"));
    assertEquals(67, week().at("/0/msgs").intValue());
    assertEquals(192, messagesOfWeek());
    assertEquals(187, invoice().at("/days/0/msgs").intValue());
  }

  @Test
  void minutesAreKeptForAsManyDaysAsTheSettingSays() throws SQLException {
    state.usage(UUID.randomUUID(), minutes(START.minus(3, DAYS), 4));
    rollUpAt(START.plus(47, DAYS), 47);
    assertEquals(180, state.count(ROWS + "usage_minutes"));
    rollUpAt(START.plus(47, DAYS).plus(6, HOURS), 47);
    assertEquals(0, state.count(ROWS + "usage_minutes"));
  }

  @Test
  void aRollUpThatIsStoppedOrLosesItsSessionChangesNoSum() throws SQLException {
    errors.expect("database failed.*");
    clock.set(LATER);
    RollUp.run(database, 1, _ -> false);
    assertEquals(0, state.count(ROWS + "usage_hours"));
    LongPredicate kill =
        _ -> {
          assertEquals(180, messagesOfWeek(), "a reader neither waits nor sees half of the work");
          execute(
              "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity"
                  + " WHERE datname = current_database() AND application_name LIKE '%ageing'");
          return true;
        };
    assertThrows(HttpProblem.class, () -> RollUp.run(database, 1, kill));
    assertEquals(180, messagesOfWeek());
    rollUpAt(LATER, 1);
    assertEquals(3, week().size());
    assertEquals(180, messagesOfWeek());
  }

  @Test
  void aSlotThatADumpHoldsIsLeftToTheNextRun() throws SQLException {
    try (var dump = DATABASE.connect();
        var statement = dump.createStatement()) {
      dump.setAutoCommit(false);
      statement.execute("LOCK queen_proxy.usage_minutes IN ACCESS SHARE MODE");
      rollUpAt(LATER, 1);
      assertEquals(180, week().size());
      assertEquals(180, messagesOfWeek());
    }
    rollUpAt(LATER, 1);
    assertEquals(3, week().size());
  }

  @Test
  void twoRollUpsBesideLateBatchesAndAReaderCountEachMessageOnce() throws Exception {
    clock.set(LATER);
    Callable<?> rollUps =
        () -> {
          for (int round = 0; round < 15; round++) {
            RollUp.run(database, 1, _ -> true);
          }
          return null;
        };
    Callable<?> batches =
        () -> {
          for (int sent = 1; sent <= 30; sent++) {
            var late = minutes(START.minus(sent, HOURS), 10);
            assertEquals(200, state.usage(UUID.randomUUID(), late).status());
            assertEquals(180 + 10 * sent, messagesOfWeek());
          }
          return null;
        };
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var work : List.of(rollUps, rollUps, batches).stream().map(threads::submit).toList()) {
        work.get();
      }
    }
    rollUpAt(LATER, 1);
    assertEquals(0, state.count(ROWS + "usage_minutes"));
    assertEquals(480, messagesOfWeek());
    assertEquals(480, invoice().at("/classes/0/msgs").intValue());
  }

  @Test
  void aClockThatJumpsAheadAndBackLosesNoInvoiceAndCountsNoBatchTwice() throws SQLException {
    var id = UUID.randomUUID();
    state.usage(id, minutes(START, 1));
    var invoice = invoice();
    var future = Instant.parse("2100-01-01T00:00:00Z");
    clock.set(future);
    state.usage(UUID.randomUUID(), minutes(future, 1));
    rollUpAt(future.plus(2, DAYS), 1);
    clock.set(START.plus(4, HOURS));
    assertFalse(state.usage(id, minutes(START, 1)).body().get("applied").booleanValue());
    assertEquals(invoice, invoice());
  }

  @Test
  void idsOfBatchesRefusalsAndDaysGoAfterTheirTime() throws SQLException {
    var refusal = RunningState.row(cluster, START.toString(), "refused_size", 0);
    state.usage(UUID.randomUUID(), List.of(refusal));
    state.execute(
        """
        SET search_path = queen_proxy;
        INSERT INTO usage_batches
        SELECT gen_random_uuid(), '', now() - n * interval '24 hours' FROM generate_series(1, 70) AS n;
        INSERT INTO usage_days (cluster_id, day, op_class)
        SELECT '%1$s', date '2031-03-10' - n, 'read' FROM generate_series(1, 3670) AS n\
        """
            .formatted(cluster));
    rollUpAt(START.plus(3, HOURS), 1);
    assertEquals(2 + 60, state.count(ROWS + "usage_batches"));
    assertEquals(1 + 3660, state.count(ROWS + "usage_days"));
    state.execute("DELETE FROM queen_proxy.usage_days");
    rollUpAt(START.plus(59, HOURS), 1);
    assertEquals(1, state.count(ROWS + "refusal_minutes"));
    rollUpAt(START.plus(60, HOURS), 1);
    assertEquals(0, state.count(ROWS + "refusal_minutes"));
    assertEquals(1, invoice().get("refusals").intValue());
  }

  @Test
  void theSweepOfTheAuditAndItsTriggerReadTheSameClock() throws SQLException {
    clock.set(START.plus(1_000, DAYS));
    new Sweeps(new TransactionRunner(database, _ -> {})).run();
    assertEquals(0, state.count(ROWS + "operations WHERE action <> 'plan_assigned'"));
  }

  @Test
  void anInvoiceAndAnExportReadNoMinutes() throws SQLException {
    try (var holder = DATABASE.connect();
        var statement = holder.createStatement()) {
      holder.setAutoCommit(false);
      statement.execute("SET search_path = queen_proxy");
      statement.execute("LOCK usage_minutes, usage_hours, refusal_minutes");
      assertEquals(180, invoice().at("/days/0/msgs").intValue());
      var csv = state.client().get("/api/cp/usage?month=2031-03").text("csv");
      assertTrue(csv.contains(",180,180,1800,900,"), csv);
    }
  }

  @Test
  void anUpgradeKeepsTheSumsOfOpenAndClosedDaysAndTheFirstPush() throws SQLException {
    Flyway.configure()
        .dataSource(OLD.dataSource())
        .schemas("queen_proxy")
        .locations("classpath:dev/queencell/state/schema")
        .target("9")
        .load()
        .migrate();
    SkippingDatabaseClock.install(OLD.dataSource(), START);
    try (var session = OLD.connect();
        var statement = session.createStatement()) {
      // Of 30 days the last is not added up yet, and a late batch has opened the last but one.
      statement.execute(
          """
          SET search_path = queen_proxy; SET TIME ZONE 'UTC';
          INSERT INTO usage_minutes (cluster_id, minute, op_class, msgs)
          SELECT md5('a')::uuid, now() - n * interval '1 minute', 'push', 1 FROM generate_series(1, 43190) AS n;
          INSERT INTO usage_days (cluster_id, day, op_class, msgs)
          SELECT cluster_id, minute::date, op_class, sum(msgs) FROM usage_minutes
          WHERE minute < '2031-03-08 12:00' GROUP BY 1, 2, 3;
          INSERT INTO usage_open_days VALUES ('2031-03-08'), ('2031-03-09');
          INSERT INTO usage_months (cluster_id, month) VALUES (md5('a')::uuid, '2031-02-01')\
          """);
      try (var upgraded = open(OLD)) {
        RollUp.run(upgraded, 1, _ -> true);
      }
      try (var row =
          statement.executeQuery(
              """
              SELECT concat_ws(' ', (SELECT sum(msgs) FROM usage_days), (SELECT sum(msgs) FROM usage_minutes),
                (SELECT sum(msgs) FROM usage_hours), (SELECT first_push_at FROM usage_months))\
              """)) {
        row.next();
        assertEquals("43190 1440 10080 2031-02-08 00:10:00+00", row.getString(1));
      }
    }
  }

  private static List<ObjectNode> minutes(Instant from, int count) {
    return IntStream.range(0, count)
        .mapToObj(n -> RunningState.row(cluster, from.plusSeconds(60L * n).toString(), "push", 1))
        .toList();
  }

  private static void rollUpAt(Instant now, int keepDays) throws SQLException {
    clock.set(now);
    RollUp.run(database, keepDays, _ -> true);
  }

  private static JsonNode week() {
    return state.client().get("/api/cp/clusters/acme/usage?hours=168").body().get("rows");
  }

  private static long messagesOfWeek() {
    return week().valueStream().mapToLong(row -> row.get("msgs").longValue()).sum();
  }

  private static JsonNode invoice() {
    return state.client().get("/api/cp/clusters/acme/usage?month=2031-03").body();
  }

  private static long minutesBytes() throws SQLException {
    return state.count(
        "SELECT sum(pg_relation_size(relid)) FROM pg_partition_tree('queen_proxy.usage_minutes')");
  }

  private static void execute(String sql) {
    try {
      state.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Database open(TestDatabase which) {
    return Database.open(new DatabaseAddress(which.jdbcUrl(), which.user(), which.password()));
  }
}
