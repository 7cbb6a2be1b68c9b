package dev.queencell.broker.storage.journal;

import static dev.queencell.broker.storage.journal.CrashOperation.distinctStatuses;
import static dev.queencell.broker.storage.journal.CrashOperation.pushNew;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.BrokerMain;
import dev.queencell.broker.HeldBrokers;
import dev.queencell.broker.storage.journal.CrashOperation.Commit;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Message;
import dev.queencell.testsupport.TestDatabase;
import dev.queencell.testsupport.TestSize;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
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
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Kills a broker process at six points of a commit, with every kind of operation in flight at each,
 * and restarts it. A confirmed operation must be stored, an unconfirmed one must be stored whole or
 * not at all, and a retry must have the same effect as a single request.
 *
 * <p>The operations of one {@link Commit} share a broker, a database and one commit: they wait at a
 * gate, and proceed together to the point. When all writers are there, the brokers' process gets
 * SIGKILL. {@link Point#DURABLE} proves that they share the commit, since each must be stored
 * there. A second tenant has queues of the same names, which must not change.
 */
@Timeout(600)
class CrashMatrixIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final UUID TENANT = UUID.fromString("aaaaaaaa-0000-4000-8000-000000000001");
  private static final UUID NEIGHBOUR = UUID.fromString("bbbbbbbb-0000-4000-8000-000000000002");
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final List<Cell> CELLS = Stream.of(Commit.values()).map(Cell::new).toList();

  /** Each operation writes to one of these; checkpoints, which the clock writes, to none. */
  private static final String WRITTEN_TABLES =
      "queen.queues, queen.groups, queen.dead_letters, queen.segments, queen.cursors,"
          + " queen.cursor_log, queen.entries";

  @TempDir static Path spool;
  @TempDir static Path holds;
  private static JavaProcess broker;

  enum Point {
    /** All is decided in memory. */
    BEFORE_SEND(Outcome.NOTHING),
    /** PostgreSQL has received the commit, and continues it after the broker has died. */
    SENT(Outcome.EITHER),
    /** The same with a commit of several statements, of which some are through. */
    SENT_IN_PART(Outcome.EITHER),
    /** PostgreSQL has the commit, and is not through with it when the next broker takes over. */
    SENT_AND_FENCED(Outcome.NOTHING),
    /** PostgreSQL has committed. */
    DURABLE(Outcome.ALL),
    /** The client has read its response. */
    RESPONDED(Outcome.ALL);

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

  /** An operation that is in flight when the broker is killed. */
  private record Crashed(
      Cell cell, CrashOperation operation, String queue, String other, ApiRequest request) {
    CompletableFuture<ApiResponse> ask() {
      return cell.client(TENANT).sendAsync(request);
    }
  }

  /** A test database and the broker process that currently serves it. */
  private static final class Cell {
    final Commit commit;
    final String database;
    URI url;
    Connection observer;

    Cell(Commit commit) {
      this.commit = commit;
      database = "crash_" + commit.name().toLowerCase(Locale.ROOT);
    }

    long waitingForTheWriter() {
      return client(TENANT)
          .get("/metrics/prometheus")
          .body()
          .lines()
          .filter(line -> line.startsWith("queen_admission_waiting{"))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }

    ApiClient client(UUID tenant) {
      return new ApiClient(HTTP, () -> url).as(tenant);
    }

    Connection connect() throws SQLException {
      var jdbcUrl =
          "jdbc:postgresql://%s:%d/%s".formatted(DATABASE.host(), DATABASE.port(), database);
      return DriverManager.getConnection(jdbcUrl, DATABASE.user(), DATABASE.password());
    }
  }

  @BeforeAll
  static void createDatabases() throws SQLException {
    onEveryDatabase("CREATE DATABASE %s TEMPLATE " + DATABASE.database());
    for (var cell : CELLS) {
      cell.observer = cell.connect();
    }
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
  void start() throws IOException {
    Files.deleteIfExists(holds.resolve(CommitHold.GATE));
    if (broker == null || !broker.isAlive()) {
      launch();
      awaitOwner();
    }
  }

  @AfterAll
  static void stop() throws SQLException {
    broker.close();
    for (var cell : CELLS) {
      cell.observer.close();
    }
    onEveryDatabase("DROP DATABASE %s WITH (FORCE)");
  }

  private static void launch() {
    broker =
        JavaProcess.around(BrokerMain.class, HeldBrokers.class)
            .argument(holds.toString())
            .env("PORT", "0")
            .env("QUEENCELL_BROKER_URL", "http://127.0.0.1:1")
            .env("PG_HOST", DATABASE.host())
            .env("PG_PORT", Integer.toString(DATABASE.port()))
            .env("PG_USER", DATABASE.user())
            .env("PG_PASSWORD", DATABASE.password())
            .env("DATABASES", CELLS.stream().map(cell -> cell.database).collect(joining(",")))
            .withTenants()
            .env("FILE_BUFFER_DIR", spool.toString())
            .start();
  }

  private void awaitOwner() {
    var line = broker.awaitLine(Pattern.compile("^" + HeldBrokers.PORTS), Duration.ofMinutes(2));
    var ports = line.substring(HeldBrokers.PORTS.length()).split(",", -1);
    for (int i = 0; i < CELLS.size(); i++) {
      CELLS.get(i).url = URI.create("http://127.0.0.1:" + ports[i]);
      var client = CELLS.get(i).client(TENANT);
      Await.until(
          "the broker owns its database",
          () -> client.get("/health").body().contains("\"role\":\"owner\""));
      // The writer responds once it has applied the cursor log, which the views don't read.
      client.send(ApiRequest.pop("applied", ""));
    }
  }

  /** The gate has one point for each outcome. */
  static List<Point> points() {
    return TestSize.of(
        List.of(Point.SENT_IN_PART, Point.SENT_AND_FENCED, Point.DURABLE), List.of(Point.values()));
  }

  @ParameterizedTest
  @MethodSource("points")
  void everyOperationIsWholeOrNotAtAllAndNeverTwice(Point point) throws Exception {
    var crashed = CELLS.stream().flatMap(cell -> prepare(point, cell).stream()).toList();
    CELLS.stream()
        .filter(cell -> cell.commit == Commit.OF_REDELIVERY)
        .forEach(CrashMatrixIT::awaitCheckpointOfLeases);
    crash(point, crashed);
    var checks = new ArrayList<Executable>();
    for (var one : crashed) {
      var seen = view(one);
      report(point, one, seen);
      checks.add(() -> check(point, one, seen));
    }
    assertAll(checks);
    CELLS.forEach(CrashMatrixIT::assertOffsetsWithoutGapOrRepeat);
  }

  /** Otherwise the test could kill the broker at the checkpoint's commit instead of the pop's. */
  private static void awaitCheckpointOfLeases(Cell cell) {
    Await.until("an empty log", () -> value(cell, "count(*) FROM queen.cursor_log").equals("0"));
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

  private List<Crashed> prepare(Point point, Cell cell) {
    var crashed = new ArrayList<Crashed>();
    for (var operation : cell.commit.operations()) {
      var queue = (operation + "-" + point).toLowerCase(Locale.ROOT).replace('_', '-');
      var other = operation.after.contains("other=") ? queue + "-other" : "";
      pushNew(cell.client(NEIGHBOUR), queue, "n");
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
        killWaiting(_ -> WRITTEN_TABLES, crashed);
        launch();
      }
      case SENT_IN_PART -> {
        killWaiting(commit -> commit.tableWrittenLast, crashed);
        launch();
      }
      case SENT_AND_FENCED -> {
        var responses = gather(crashed);
        try (var _ = lock(_ -> WRITTEN_TABLES)) {
          killWaiting(responses);
          var killedAt = value(CELLS.getFirst(), "now()");
          launch();
          // The new writers wait for the locks too, to apply the log.
          Await.until("the former sessions have ended", () -> waitingCommits(killedAt) == 0);
        }
      }
      case RESPONDED -> {
        for (var response : crashed.stream().map(Crashed::ask).toList()) {
          int status = response.get(30, TimeUnit.SECONDS).status();
          assertTrue(status == 200 || status == 201, () -> response.join().body());
        }
        broker.kill9();
        launch();
      }
    }
    awaitOwner();
  }

  private void killHeld(String point, List<Crashed> crashed) throws Exception {
    var responses = gather(crashed);
    var hold = Files.createFile(holds.resolve(point));
    try {
      openGate();
      awaitAllWritersAt(point);
      killUnanswered(responses);
    } finally {
      Files.delete(hold);
    }
    launch();
  }

  /** PostgreSQL goes on with the commits as soon as the broker is dead. */
  private void killWaiting(Function<Commit, String> tables, List<Crashed> crashed)
      throws Exception {
    var responses = gather(crashed);
    try (var _ = lock(tables)) {
      killWaiting(responses);
    }
  }

  /** Blocks all writers of these tables until the result is closed. */
  private static Locks lock(Function<Commit, String> tables) throws SQLException {
    var sessions = new ArrayList<Connection>();
    for (var cell : CELLS) {
      var session = cell.connect();
      sessions.add(session);
      session.setAutoCommit(false);
      try (var statement = session.createStatement()) {
        statement.execute("LOCK TABLE " + tables.apply(cell.commit) + " IN EXCLUSIVE MODE");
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

  private void killWaiting(List<CompletableFuture<ApiResponse>> responses) throws IOException {
    openGate();
    Await.value(
        "all commits are sent",
        () -> waitingCommits("infinity"),
        waiting -> waiting == CELLS.size());
    killUnanswered(responses);
  }

  /**
   * Stops every writer at the gate, and returns when all operations wait for their writers. The
   * gate holds a deletion, which the writer's own thread commits: so no operation is decided ahead.
   */
  private List<CompletableFuture<ApiResponse>> gather(List<Crashed> crashed) throws IOException {
    CELLS.forEach(cell -> pushNew(cell.client(NEIGHBOUR), "gate", "at " + broker.pid()));
    Files.createFile(holds.resolve(CommitHold.GATE));
    for (var cell : CELLS) {
      var _ = cell.client(NEIGHBOUR).sendAsync(ApiRequest.delete("resources/queues/gate"));
    }
    awaitAllWritersAt(CommitHold.GATE);
    var responses = new ArrayList<CompletableFuture<ApiResponse>>();
    // One by one, since the broker's own periodic tasks wait for the writer too.
    for (var one : crashed) {
      long before = one.cell().waitingForTheWriter();
      responses.add(one.ask());
      Await.value(one.operation() + " waits", one.cell()::waitingForTheWriter, n -> n > before);
    }
    return responses;
  }

  private static void openGate() throws IOException {
    Files.delete(holds.resolve(CommitHold.GATE));
  }

  private static void awaitAllWritersAt(String point) {
    Await.value(
        "all writers are " + CommitHold.line(point),
        () -> broker.output().stream().filter(CommitHold.line(point)::equals).count(),
        held -> held == CELLS.size());
  }

  private int waitingCommits(String ofSessionsBefore) {
    return Integer.parseInt(
        value(
            CELLS.getFirst(),
            "count(*) FROM pg_stat_activity WHERE datname LIKE 'crash%'"
                + " AND application_name = 'queencell-journal' AND wait_event_type = 'Lock'"
                + " AND backend_start < '%s'".formatted(ofSessionsBefore)));
  }

  private static void killUnanswered(List<CompletableFuture<ApiResponse>> responses) {
    broker.kill9();
    for (var response : responses) {
      var failure =
          assertThrows(ExecutionException.class, () -> response.get(30, TimeUnit.SECONDS));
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
      assertEquals(201, again.status(), again.body());
      var expected = happened ? "duplicate" : "queued";
      assertEquals(List.of(expected), distinctStatuses(again.json()), operation + " again");
    }
    if (operation.isPop()) {
      assertEquals(happened ? 204 : 200, again.status(), operation + " again");
    }
    assertEquals(operation.after, view(one).toString(), operation + " again");

    assertEquals(
        List.of("queued"),
        distinctStatuses(client.send(ApiRequest.push(one.queue(), null, "z")).json()));
    var group = operation.group();
    var drain =
        ApiRequest.pop(
            one.queue(), "batch=100&autoAck=true&subscriptionMode=all&consumerGroup=" + group);
    assertEquals(
        operation.left == null ? view(one).deliverable(group).toString() : operation.left,
        Message.texts(client.send(drain).messages()).toString(),
        operation + ": what is left to deliver");
    assertEquals(
        List.of("n"), CrashView.stored(neighbour, one.queue()), operation + ": the neighbour's");
    assertEquals(
        List.of("n"),
        Message.texts(neighbour.send(drain).messages()),
        operation + ": what the neighbour is given");
  }

  private CrashView view(Crashed one) {
    try {
      return CrashView.of(one.cell().observer, one.cell().client(TENANT), one.queue(), one.other());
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
    try (var statement = cell.observer.createStatement();
        var row = statement.executeQuery("SELECT " + expression)) {
      row.next();
      return row.getString(1);
    } catch (SQLException e) {
      throw new IllegalStateException(expression, e);
    }
  }
}
