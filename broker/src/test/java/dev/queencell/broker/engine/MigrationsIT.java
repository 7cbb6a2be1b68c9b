package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.request;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.EngineFixture.Got;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSize;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that the current broker opens a database of each earlier schema version. The database is
 * filled with a running broker's rows, less the tables and columns that came later. Messages,
 * leases, completions, configuration and deduplication keys must be unchanged, for two tenants with
 * the same names.
 */
@Timeout(180)
class MigrationsIT {
  private static final String G = "g";
  private static final String KEPT = "kept";
  private static final String AGED = "aged";
  private static final String WITH_VIP = "with-vip";
  private static final UUID ON_A_PLAN = new UUID(7, 7);

  /** The last migration of each release. */
  private static final List<String> RELEASED =
      List.of("8", "19", "36", "45", "74", "75", "77", "78", "79", "80");

  private static final String LAST_OF_RELEASE_0_7 = "75";

  @RegisterExtension static final TestDatabase FILLED = TestDatabase.empty();
  @RegisterExtension static final TestDatabase OLD = TestDatabase.empty();

  /** Stays without rows, and is migrated further for each test. */
  @RegisterExtension static final TestDatabase STEPWISE = TestDatabase.empty();

  private static EngineFixture cell;

  /** Delivered under a lease that lives, and not yet acknowledged. */
  private static Got held;

  private static PushOutcome keyed;

  @BeforeAll
  static void fill() throws Exception {
    cell = new EngineFixture(FILLED, 1);
    configure(KEPT, "{\"retryLimit\":7,\"leaseTime\":900,\"dedupWindowSeconds\":7200}");
    // Its segments are in a bucket of a ring, where there are rings.
    configure(AGED, "{\"retentionEnabled\":true,\"retentionSeconds\":3600}");
    cell.push(KEPT, "p", "1", "2");
    cell.push(KEPT, "p", "3");
    cell.push(KEPT, "q", "4");
    keyed = cell.pushWithId(KEPT, "p", "key", "5");
    cell.push(AGED, "p", "6", "7");
    cell.push("dead", "p", "8", "9");
    cell.engine.push(
        TENANT,
        List.of(new PushItem("later", "job", null, null, Slice.utf8("1"), null, 86_400, null)));
    var got = cell.pop(request(KEPT, "p", PopRequest.QUEUE_MODE, 2));
    assertTrue(cell.ack(got.getFirst(), AckStatus.COMPLETED).success());
    held = got.getLast();
    var inGroup = cell.pop(request(KEPT, "q", G, 1));
    EngineResults.await(cell.engine.startAck(TENANT, Grants.ALL, G, completed(inGroup)));
    cell.ack(cell.pop("dead", 1).getFirst(), AckStatus.DLQ);
    fillBesideAVip();
  }

  /** "vip" pops p0 by name. It is younger than p1, and older than the completed message there. */
  private static void fillBesideAVip() throws Exception {
    configure(WITH_VIP, "{\"retentionEnabled\":true,\"completedRetentionSeconds\":3600}");
    cell.pop(request(WITH_VIP, "p1", G, 1));
    cell.pop(request(WITH_VIP, "p0", "vip", 1));
    completeOneBesideTheVip(cell);
  }

  private static void completeOneBesideTheVip(EngineFixture on) throws Exception {
    on.push(WITH_VIP, "p1", "order");
    var got = on.pop(request(WITH_VIP, null, G, 1));
    EngineResults.await(on.engine.startAck(TENANT, Grants.ALL, G, completed(got)));
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  private static void configure(String queue, String options) {
    var node = (ObjectNode) Json.mapper().readTree(options);
    cell.engine.configure(TENANT, queue, null, null, node, false);
  }

  private static List<AckItem> completed(List<Got> messages) {
    return messages.stream()
        .map(m -> EngineFixture.item(m, AckStatus.COMPLETED, m.leaseId()))
        .toList();
  }

  private static Flyway migrations(String target) {
    return Flyway.configure(Database.class.getClassLoader())
        .dataSource(STEPWISE.jdbcUrl(), STEPWISE.user(), STEPWISE.password())
        .schemas("queen")
        .defaultSchema("queen")
        .locations("classpath:db/queen")
        .target(target)
        .load();
  }

  @Test
  void migrationsOutlastTheServersBoundOnIdleTransactions() throws SQLException {
    OLD.resetTo(STEPWISE);
    try (var session = OLD.connect();
        var statement = session.createStatement()) {
      statement.execute("DROP SCHEMA IF EXISTS queen CASCADE");
      statement.execute(
          "ALTER DATABASE %s SET idle_in_transaction_session_timeout = 1"
              .formatted(OLD.database()));
    }
    assertDoesNotThrow(
        new Database(new DatabaseAddress(OLD.jdbcUrl(), OLD.user(), OLD.password()))::migrate);
  }

  /** Every version but the newest, the oldest first. The gate takes those that a release had. */
  static Stream<String> earlierVersions() {
    var all =
        Arrays.stream(migrations("latest").info().all())
            .map(migration -> migration.getVersion().getVersion())
            .toList();
    return all.subList(0, all.size() - 1).stream().filter(TestSize.of(RELEASED, all)::contains);
  }

  @ParameterizedTest
  @MethodSource("earlierVersions")
  void whatAnEarlierVersionStoredIsAsItWas(String version) throws Exception {
    migrations(version).migrate();
    OLD.resetTo(STEPWISE);
    copyRows();
    boolean hasDefault = OLD.number("SELECT count(to_regclass('queen.default_retentions'))") == 1;
    if (hasDefault) {
      OLD.rows(
          "INSERT INTO queen.default_retentions VALUES ('%s', 777) RETURNING 1"
              .formatted(ON_A_PLAN));
    }
    try (var now = new EngineFixture(OLD, 1)) {
      if (hasDefault) {
        var made = now.engine.configure(ON_A_PLAN, KEPT, null, null, Json.object(), false);
        assertEquals(777, made.options().completedRetentionSeconds(), "the plan's default");
      }
      // The neighbour goes on where it was, and is checked at the end.
      now.neighbour = cell.neighbour.at(() -> now.engine);
      assertSame(now, Integer.parseInt(version));
      assertEquals(
          Integer.parseInt(version) < 76,
          now.engine.queue(TENANT, KEPT, null).orElseThrow().options().upgradedAtMicros() > 0,
          "a queue whose groups pop by name gets a grace period");
      // Version 72 stores due times; its migration assumes a year for earlier rows.
      var leastDelay = Integer.parseInt(version) < 72 ? "1 day" : "1 minute";
      assertEquals(
          1,
          OLD.number(
              "SELECT count(*) FROM queen.partitions WHERE last_due_micros > extract(epoch FROM now() + '%s') * 1000000"
                  .formatted(leastDelay)),
          "only the delayed job's partition has a due time");
      assertLeasesAndCursors(now);
      assertEquals(
          1, now.lettersOf("dead", cell.lettersOf("dead", null).getFirst().signature()).size());
      assertEquals(List.of("6", "7"), texts(now.pop(AGED, 10)));
      if (version.equals(LAST_OF_RELEASE_0_7)) {
        assertRetentionGoesOnBesideTheVip(now);
      }
      now.restart();
      assertEquals(List.of("9"), texts(now.pop("dead", 10)));
    }
  }

  private static void assertRetentionGoesOnBesideTheVip(EngineFixture now) throws Exception {
    completeOneBesideTheVip(now);
    assertEquals(2, now.engine.queue(TENANT, WITH_VIP, null).orElseThrow().retained());
    var options = Json.object().put("completedRetentionSeconds", 1);
    now.engine.configure(TENANT, WITH_VIP, null, null, options, false);
    now.pass(1_001);
    Await.until(
        "the completed messages from before and after the upgrade are gone",
        () -> now.engine.queue(TENANT, WITH_VIP, null).orElseThrow().retained() == 0);
  }

  /** Checks what the queues' documents report. */
  private static void assertSame(EngineFixture now, int version) {
    for (var tenant : List.of(TENANT, Neighbour.TENANT)) {
      for (var queue : List.of(KEPT, AGED, "dead")) {
        var before = cell.engine.queue(tenant, queue, null).orElseThrow();
        var after = now.engine.queue(tenant, queue, null).orElseThrow();
        assertEquals(
            migrated(before.options(), version), OptionsJson.upgraded(after.options(), 0), queue);
        assertEquals(before.createdAt(), after.createdAt(), queue);
        assertEquals(before.retained(), after.retained(), queue);
        assertEquals(before.segments(), after.segments(), queue);
        assertEquals(before.retainedBytes(), after.retainedBytes(), queue);
        assertEquals(before.pending(), after.pending(), queue);
        assertEquals(before.deadLetters(), after.deadLetters(), queue);
      }
    }
  }

  /** Copied options are not those of an earlier push, so they keep the earlier retries and mode. */
  private static QueueOptions migrated(QueueOptions options, int version) {
    var stored = (ObjectNode) Json.mapper().readTree(OptionsJson.write(options));
    return OptionsJson.read(
        stored
            .put("hasFormerRetries", version < 78)
            .put("chosenDelivery", version < 79 ? "span" : null)
            .toString());
  }

  private static void assertLeasesAndCursors(EngineFixture now) throws Exception {
    var duplicate = now.pushWithId(KEPT, "p", "key", "again");
    assertEquals(Status.DUPLICATE, duplicate.status());
    assertEquals(keyed.messageId(), duplicate.messageId());
    assertEquals(List.of(), now.pop(request(KEPT, "p", PopRequest.QUEUE_MODE, 10)), "leased");
    assertTrue(now.ack(held, AckStatus.COMPLETED).leaseReleased());
    now.push(KEPT, "p", "new");
    var rest = now.pop(request(KEPT, "p", PopRequest.QUEUE_MODE, 10));
    assertEquals(List.of("3", "5", "new"), texts(rest));
    assertEquals(List.of(2L, 3L, 4L), rest.stream().map(Got::offset).toList());
    assertEquals(List.of(), now.pop(request(KEPT, "q", G, 10)), "completed");
    assertEquals(List.of("1", "2", "3", "5", "new"), texts(now.pop(request(KEPT, "p", G, 10))));
  }

  /** The filled database's rows, in the tables and columns that the old one has. */
  private static void copyRows() throws SQLException {
    try (var from = FILLED.connect();
        var to = OLD.connect()) {
      to.setAutoCommit(false);
      var known = tables(from);
      for (var table : tables(to)) {
        if (known.contains(table)) {
          copy(from, to, table);
        }
      }
      to.commit();
    }
  }

  private static void copy(Connection from, Connection to, String table) throws SQLException {
    try (var clear = to.createStatement();
        var read = from.createStatement();
        var rows = read.executeQuery("SELECT to_jsonb(t)::text FROM queen.%s t".formatted(table));
        var write =
            to.prepareStatement(
                "INSERT INTO queen.%1$s (%2$s) SELECT %2$s FROM jsonb_populate_record(NULL::queen.%1$s, ?::jsonb)"
                    .formatted(table, writableColumns(to, table)))) {
      clear.execute("TRUNCATE queen." + table + " CASCADE");
      while (rows.next()) {
        write.setString(1, rows.getString(1));
        write.executeUpdate();
      }
    }
  }

  private static String writableColumns(Connection session, String table) throws SQLException {
    try (var query =
        session.prepareStatement(
            "SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute"
                + " WHERE attrelid = ?::regclass AND attnum > 0 AND NOT attisdropped"
                + " AND attgenerated = ''")) {
      query.setString(1, "queen." + table);
      try (var row = query.executeQuery()) {
        row.next();
        return row.getString(1);
      }
    }
  }

  private static List<String> tables(Connection session) throws SQLException {
    var tables = new ArrayList<String>();
    try (var query = session.createStatement();
        var row =
            query.executeQuery(
                "SELECT relname FROM pg_class WHERE relnamespace = 'queen'::regnamespace"
                    + " AND relkind IN ('r', 'p') AND NOT relispartition"
                    + " AND relname <> 'flyway_schema_history' ORDER BY relname")) {
      while (row.next()) {
        tables.add(row.getString(1));
      }
    }
    return tables;
  }
}
