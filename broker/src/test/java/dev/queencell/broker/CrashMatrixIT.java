package dev.queencell.broker;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.CrashClient.Request;
import dev.queencell.broker.journal.CommitHold;
import dev.queencell.http.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A broker process is killed at six points of its commits' way, with every kind of operation under
 * way at each, and started again. What was answered must be there; what was not must be there whole
 * or not at all; and asking again must lead to what asking once would have.
 *
 * <p>Every operation has a broker and a database to itself, whose writer is stopped at the point;
 * when all stand there, the process of these brokers gets its SIGKILL. A second tenant has queues
 * of the same names, which must not change.
 */
@Timeout(600)
class CrashMatrixIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private static final UUID TENANT = UUID.fromString("aaaaaaaa-0000-4000-8000-000000000001");
  private static final UUID NEIGHBOUR = UUID.fromString("bbbbbbbb-0000-4000-8000-000000000002");
  private static final CrashOperation[] OPERATIONS = CrashOperation.values();

  /** Operations that one kill hits; the sessions of so many brokers fit into a default server. */
  private static final int BROKERS = 6;

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final List<Cell> CELLS = IntStream.range(0, BROKERS).mapToObj(Cell::new).toList();

  /** Each operation writes to one of these; checkpoints, which the clock writes, to none. */
  private static final String WRITTEN_TABLES =
      "queen.queues, queen.groups, queen.dead_letters, queen.segments, queen.cursors, queen.entries";

  /** Written last by whatever writes to several tables. */
  private static final String TABLES_WRITTEN_LAST =
      "queen.segments, queen.cursors, queen.queue_reclaims, queen.group_reclaims, queen.entry_marks";

  @TempDir static Path spool;
  @TempDir static Path holds;
  private static JavaProcess broker;

  enum Point {
    /** All is decided in memory. */
    BEFORE_SEND(Outcome.NOTHING),
    /** PostgreSQL has the commit and works on when the broker is gone already. */
    SENT(Outcome.EITHER),
    /** The same with a commit of several statements, of which some are through. */
    SENT_IN_PART(Outcome.EITHER),
    /** PostgreSQL has the commit, and is not through with it when the next broker takes over. */
    SENT_AND_FENCED(Outcome.NOTHING),
    /** PostgreSQL has committed. */
    DURABLE(Outcome.ALL),
    /** The client has read its answer. */
    ANSWERED(Outcome.ALL);

    private final Outcome outcome;

    Point(Outcome outcome) {
      this.outcome = outcome;
    }
  }

  enum Outcome {
    NOTHING,
    ALL,
    EITHER
  }

  /** An operation that the broker is killed at. */
  private record Crashed(
      Cell cell, CrashOperation operation, String queue, String other, Request request) {}

  /** A database, and the broker that serves it now. */
  private static final class Cell {
    final String database;
    URI url;

    Cell(int number) {
      database = "crash_" + number;
    }

    CrashClient client(UUID tenant) {
      return new CrashClient(HTTP, () -> url, tenant);
    }

    Connection connect() throws SQLException {
      var jdbcUrl =
          "jdbc:postgresql://%s:%d/%s".formatted(DATABASE.host(), DATABASE.port(), database);
      return DriverManager.getConnection(jdbcUrl, DATABASE.user(), DATABASE.password());
    }
  }

  @BeforeAll
  static void createDatabases() throws SQLException {
    onEveryDatabase("CREATE DATABASE %s");
  }

  private static void onEveryDatabase(String sql) throws SQLException {
    try (var connection = DATABASE.connect();
        var statement = connection.createStatement()) {
      for (var cell : CELLS) {
        statement.execute(sql.formatted(cell.database));
      }
    }
  }

  @BeforeEach
  void start() {
    if (broker == null || !broker.isAlive()) {
      launch();
      awaitOwner();
    }
  }

  @AfterAll
  static void stop() throws SQLException {
    broker.close();
    onEveryDatabase("DROP DATABASE %s WITH (FORCE)");
  }

  private static void launch() {
    broker =
        JavaProcess.ofClass(HeldBrokers.class.getName())
            .argument(holds.toString())
            .env("PORT", "0")
            .env("QUEENCELL_BROKER_URL", "http://127.0.0.1:1")
            .env("PG_HOST", DATABASE.host())
            .env("PG_PORT", Integer.toString(DATABASE.port()))
            .env("PG_USER", DATABASE.user())
            .env("PG_PASSWORD", DATABASE.password())
            .env("DATABASES", CELLS.stream().map(cell -> cell.database).collect(joining(",")))
            .env("QUEEN_TENANCY_HEADER", "true")
            .env("QUEEN_KV_TRUSTED_PROXY", "true")
            .env("FILE_BUFFER_DIR", spool.toString())
            .start();
  }

  private void awaitOwner() {
    var line = broker.awaitLine(Pattern.compile("^" + HeldBrokers.PORTS), Duration.ofMinutes(2));
    var ports = line.substring(HeldBrokers.PORTS.length()).split(",", -1);
    for (int i = 0; i < BROKERS; i++) {
      CELLS.get(i).url = URI.create("http://127.0.0.1:" + ports[i]);
      var client = CELLS.get(i).client(TENANT);
      Await.until(
          "the broker owns its database",
          () -> client.send(Request.get("/health")).body().contains("\"role\":\"owner\""));
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyOperationIsWholeOrNotAtAllAndNeverTwice(Point point) throws Exception {
    var operations = new ArrayList<>(List.of(OPERATIONS));
    if (point == Point.SENT_IN_PART) {
      // They write to one table.
      operations.remove(CrashOperation.CONFIGURE);
      operations.remove(CrashOperation.CONFIGURE_A_NEW_QUEUE);
    }
    for (var some : operations.stream().gather(Gatherers.windowFixed(BROKERS)).toList()) {
      crashAndCheck(point, prepare(point, some));
    }
    for (var cell : CELLS) {
      assertOffsetsWithoutGapOrRepeat(cell);
    }
  }

  private void crashAndCheck(Point point, List<Crashed> crashed) throws Exception {
    crash(point, crashed);
    var checks = new ArrayList<Executable>();
    for (var one : crashed) {
      var seen = view(one);
      report(point, one, seen);
      checks.add(() -> check(point, one, seen));
    }
    assertAll(checks);
  }

  private static void assertOffsetsWithoutGapOrRepeat(Cell cell) {
    assertEquals(
        "t",
        value(
            cell,
            """
            NOT EXISTS (SELECT FROM (
              SELECT base_offset, lag(base_offset + message_count, 1, 0::bigint)
                OVER (PARTITION BY partition_id ORDER BY base_offset) AS expected
              FROM queen.segments) s WHERE base_offset <> expected)
            """));
  }

  private List<Crashed> prepare(Point point, List<CrashOperation> operations) {
    var crashed = new ArrayList<Crashed>();
    for (var operation : operations) {
      var cell = CELLS.get(crashed.size());
      var queue = (operation + "-" + point).toLowerCase(Locale.ROOT).replace('_', '-');
      var other = operation.after.contains("other=") ? queue + "-other" : "";
      cell.client(NEIGHBOUR).pushNew(queue, "n");
      var request = operation.prepare(cell.client(TENANT), queue, other);
      var one = new Crashed(cell, operation, queue, other, request);
      assertEquals(operation.before, view(one).toString(), operation.toString());
      crashed.add(one);
    }
    return crashed;
  }

  /** Kills the broker with all operations at the point; there is a new one afterwards. */
  private void crash(Point point, List<Crashed> crashed) throws Exception {
    switch (point) {
      case BEFORE_SEND -> killHeld(CommitHold.BEFORE_SEND, crashed);
      case DURABLE -> killHeld(CommitHold.DURABLE, crashed);
      case SENT -> {
        killWaiting(WRITTEN_TABLES, crashed);
        launch();
      }
      case SENT_IN_PART -> {
        killWaiting(TABLES_WRITTEN_LAST, crashed);
        launch();
      }
      case SENT_AND_FENCED -> {
        try (var _ = lock(WRITTEN_TABLES)) {
          killWaiting(crashed);
          launch();
          Await.until("the former sessions have ended", () -> waitingCommits() == 0);
        }
      }
      case ANSWERED -> {
        for (var answer : ask(crashed)) {
          int status = answer.get(30, TimeUnit.SECONDS).statusCode();
          assertTrue(status == 200 || status == 201, () -> answer.join().body());
        }
        broker.kill9();
        launch();
      }
    }
    awaitOwner();
  }

  private void killHeld(String point, List<Crashed> crashed) throws Exception {
    var hold = Files.createFile(holds.resolve(point));
    try {
      var answers = ask(crashed);
      Await.value(
          "all writers are held",
          () -> broker.output().stream().filter(CommitHold.line(point)::equals).count(),
          held -> held == answers.size());
      killUnanswered(answers);
    } finally {
      Files.delete(hold);
    }
    launch();
  }

  /** PostgreSQL goes on with the commits as soon as the broker is dead. */
  private void killWaiting(String tables, List<Crashed> crashed) throws Exception {
    try (var _ = lock(tables)) {
      killWaiting(crashed);
    }
  }

  /** Has all who write to these tables wait until it is closed. */
  private static Locks lock(String tables) throws SQLException {
    var sessions = new ArrayList<Connection>();
    for (var cell : CELLS) {
      var session = cell.connect();
      sessions.add(session);
      session.setAutoCommit(false);
      try (var statement = session.createStatement()) {
        statement.execute("LOCK TABLE " + tables + " IN EXCLUSIVE MODE");
      }
    }
    return new Locks(sessions);
  }

  private record Locks(List<Connection> sessions) implements AutoCloseable {
    @Override
    public void close() throws SQLException {
      for (var session : sessions) {
        session.close();
      }
    }
  }

  private void killWaiting(List<Crashed> crashed) throws Exception {
    var answers = ask(crashed);
    Await.value("all commits are sent", this::waitingCommits, waiting -> waiting == answers.size());
    killUnanswered(answers);
  }

  private int waitingCommits() {
    return Integer.parseInt(
        value(
            CELLS.getFirst(),
            "count(*) FROM pg_stat_activity WHERE datname LIKE 'crash%'"
                + " AND application_name = 'queencell-journal' AND wait_event_type = 'Lock'"));
  }

  private List<CompletableFuture<HttpResponse<String>>> ask(List<Crashed> crashed) {
    return crashed.stream().map(one -> one.cell().client(TENANT).sendAsync(one.request())).toList();
  }

  private static void killUnanswered(List<CompletableFuture<HttpResponse<String>>> answers) {
    broker.kill9();
    for (var answer : answers) {
      var failure = assertThrows(ExecutionException.class, () -> answer.get(30, TimeUnit.SECONDS));
      assertTrue(failure.getCause() instanceof IOException, "nobody was answered");
    }
  }

  private void check(Point point, Crashed one, CrashView seen) {
    var operation = one.operation();
    var client = one.cell().client(TENANT);
    var neighbour = one.cell().client(NEIGHBOUR);
    boolean happened = seen.toString().equals(operation.after);
    if (!happened) {
      assertEquals(operation.before, seen.toString(), operation + " is there in part");
    }
    if (point.outcome != Outcome.EITHER) {
      assertEquals(point.outcome == Outcome.ALL, happened, operation + " has happened");
    }
    var again = client.send(one.request());
    if (operation.isPush()) {
      assertEquals(201, again.statusCode(), again.body());
      var expected = happened ? "duplicate" : "queued";
      assertEquals(List.of(expected), distinctStatuses(again), operation + " again");
    }
    if (operation.isPop()) {
      assertEquals(happened ? 204 : 200, again.statusCode(), operation + " again");
    }
    assertEquals(operation.after, view(one).toString(), operation + " again");

    assertEquals(
        List.of("queued"), distinctStatuses(client.send(CrashClient.push(one.queue(), "z"))));
    var group = operation.group();
    var drain =
        CrashClient.pop(
            one.queue(), "batch=100&autoAck=true&subscriptionMode=all&consumerGroup=" + group);
    assertEquals(
        view(one).deliverable(group),
        CrashClient.texts(client.popped(drain)),
        operation + ": what is left to deliver");
    assertEquals(List.of("n"), neighbour.stored(one.queue()), operation + ": the neighbour's");
    assertEquals(
        List.of("n"),
        CrashClient.texts(neighbour.popped(drain)),
        operation + ": what the neighbour is given");
  }

  private static List<String> distinctStatuses(HttpResponse<String> pushed) {
    return CrashClient.statuses(Json.mapper().readTree(pushed.body())).stream().distinct().toList();
  }

  private CrashView view(Crashed one) {
    try (var connection = one.cell().connect()) {
      return CrashView.of(connection, one.cell().client(TENANT), one.queue(), one.other());
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @SuppressWarnings("SystemOut")
  private static void report(Point point, Crashed one, CrashView seen) {
    System.out.printf(
        "%-16s %-27s %-36s -> %s%n", point, one.operation(), one.operation().before, seen);
  }

  private static String value(Cell cell, String expression) {
    try (var connection = cell.connect();
        var statement = connection.createStatement();
        var row = statement.executeQuery("SELECT " + expression)) {
      row.next();
      return row.getString(1);
    } catch (SQLException e) {
      throw new IllegalStateException(expression, e);
    }
  }
}
