package dev.queencell.broker.storage.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.OwnerRow;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.CursorRow;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.TraceRow;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import dev.queencell.testsupport.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that a commit reads no more blocks as dead row versions accumulate, which PostgreSQL keeps
 * while another session holds a snapshot. {@code -Dcommits=150000} turns the test into a
 * measurement, and {@code -Dload} selects workloads by a regular expression.
 */
class OldSnapshotIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int COMMITS = Integer.getInteger("commits", 1_200);

  /** Commits over which a cost is averaged. */
  private static final int SAMPLE = COMMITS / 6;

  private static final UUID TENANT = new UUID(0, 1);
  private static final Statements WRITER = Statements.beside(LogCalls.class);
  private static final AtomicLong MICROS = new AtomicLong(1_800_000_000_000_000L);
  private static final ReplayJob JOB =
      ReplayJob.begin(
          TENANT,
          1,
          new ReplayJob.Order("q", null, null, null, null, null, 1),
          new ReplayJob.Extent(1, ReplayJob.Mark.START));

  private static long epoch;
  private static Journal journal;

  /**
   * A workload of commits on one table.
   *
   * @param rows how many rows of the table the commits leave
   * @param fill fills the n-th commit, from 1
   */
  record Load(String name, String table, int rows, ObjIntConsumer<Commit> fill) {
    @Override
    public String toString() {
      return name;
    }
  }

  /** The resource usage of the database session that writes the commits. */
  private record Cost(double blocks, double cpuMicros) {}

  @BeforeAll
  static void open() throws SQLException {
    var database = BrokerDatabase.sessions(DATABASE);
    try (var control = database.open("owner")) {
      epoch = OwnerRow.take(control, UUID.randomUUID(), "http://127.0.0.1:1", 1).orElseThrow();
    }
    journal = new PostgresStorage(database, CommitWatch.NONE).journal(epoch);
  }

  @AfterAll
  static void close() {
    journal.close();
  }

  static Stream<Load> loads() {
    return Stream.of(
            new Load("a cursor", "cursors", 1, (commit, n) -> commit.cursor(cursor(1, n))),
            new Load("twenty cursors", "cursors", 20, OldSnapshotIT::twentyCursors),
            new Load("a cursor with a rate", "cursors", 1, OldSnapshotIT::rate),
            new Load("a renewed message", "open_messages", 1, OldSnapshotIT::renewal),
            new Load("a partition", "partitions", 1, OldSnapshotIT::checkpoint),
            new Load("a counter", "entries", 1, (commit, n) -> entry(commit, "c", n == 1 ? 1 : 0)),
            new Load("a lock", "entries", 0, (commit, n) -> entry(commit, "l", n % 2 * 2 - 1)),
            new Load(
                "the namespace of a lock",
                "entry_spaces",
                0,
                (commit, n) -> entry(commit, "n", n % 2 * 2 - 1)),
            new Load(
                "a namespace that grows",
                "entry_spaces",
                1,
                (commit, n) -> entry(commit, "g", n, 1)),
            new Load(
                "the mark of entries",
                "entry_marks",
                1,
                (commit, n) -> entry(commit, "m", n == 1 ? 1 : 0)),
            new Load("the sum of traces", "trace_sums", 1, OldSnapshotIT::trace),
            new Load("a replay job", "replay_jobs", 1, (commit, _) -> commit.replayJobs.add(JOB)),
            new Load("the safe time", "safe_time", 1, OldSnapshotIT::safeTime))
        .filter(load -> load.name.matches(System.getProperty("load", ".*")));
  }

  @ParameterizedTest
  @MethodSource("loads")
  void aCommitReadsNoMoreAsTheVersionsOfItsRowsPileUp(Load load) throws SQLException {
    try (var other = DATABASE.connect()) {
      if (!load.table.equals("safe_time")) {
        execute(other, "TRUNCATE queen." + load.table);
      }
      var free = run(load, 0, SAMPLE);
      execute(other, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      var early = run(load, SAMPLE, SAMPLE);
      run(load, 2 * SAMPLE, COMMITS - SAMPLE);
      // Statistics of nearly empty tables must not change the plans.
      onJournalSession(session -> execute(session, "ANALYZE queen." + load.table));
      var late = run(load, COMMITS + SAMPLE, SAMPLE);
      execute(other, "COMMIT");
      System.out.printf(
          "%-24s blocks %5.1f, behind a snapshot %5.1f to %5.1f; CPU %4.0f us, then %4.0f us%n",
          load, free.blocks, early.blocks, late.blocks, free.cpuMicros, late.cpuMicros);
      assertTrue(late.blocks <= 1.5 * early.blocks, early + " grew to " + late);
      assertEquals(load.rows, number(other, "SELECT count(*) FROM queen." + load.table));
    }
  }

  /** Writes further commits of a load; returns the cost of one. */
  private static Cost run(Load load, int done, int commits) throws SQLException {
    var before = used(load.table);
    for (int n = done + 1; n <= done + commits; n++) {
      var commit = new Commit();
      load.fill.accept(commit, n);
      journal.write(commit);
    }
    var after = used(load.table);
    return new Cost(
        (after.blocks - before.blocks) / commits, (after.cpuMicros - before.cpuMicros) / commits);
  }

  /** Blocks of the table without its indexes, whose depth may grow. */
  private static Cost used(String table) throws SQLException {
    var blocks = new AtomicLong();
    var pid = new AtomicLong();
    onJournalSession(session -> number(session, "SELECT 0 FROM pg_stat_force_next_flush()"));
    onJournalSession(session -> {
      var sql = "SELECT pg_stat_get_blocks_fetched('queen.%s'::regclass)".formatted(table);
      blocks.set(number(session, sql));
      pid.set(number(session, "SELECT pg_backend_pid()"));
    });
    var cpu = ProcessHandle.of(pid.get()).flatMap(process -> process.info().totalCpuDuration());
    return new Cost(blocks.doubleValue(), cpu.map(time -> time.toNanos() / 1e3).orElse(0.0));
  }

  private static void onJournalSession(Commit.Change change) throws SQLException {
    var commit = new Commit();
    commit.changes.add(change);
    journal.write(commit);
  }

  private static void execute(Connection session, String sql) throws SQLException {
    try (var statement = session.createStatement()) {
      statement.execute(sql);
    }
  }

  private static long number(Connection session, String sql) throws SQLException {
    try (var statement = session.createStatement();
        var row = statement.executeQuery(sql)) {
      row.next();
      return row.getLong(1);
    }
  }

  private static CursorRow cursor(long partition, int revision) {
    return new CursorRow(partition, 1, revision, revision, 0, 0, 0, 0, 0, 0, 0);
  }

  private static void twentyCursors(Commit commit, int n) {
    for (int partition = 1; partition <= 20; partition++) {
      commit.cursor(cursor(partition, n));
    }
  }

  private static void rate(Commit commit, int n) {
    commit.cursor(cursor(1, n));
    commit.open.rates.add(new RateRow(1, 1, new byte[16]));
  }

  private static void renewal(Commit commit, int n) {
    commit.cursor(cursor(1_000, n));
    (n == 1 ? commit.open.opened : commit.open.changed)
        .add(
            new OpenRow(1_000, 1, 0, 0, 0, 0, 0, 0, 0, true, 0, n, 1, 0, 0, 0, false, 0, 0, false));
  }

  private static void checkpoint(Commit commit, int n) {
    if (n == 1) {
      commit.partitions.add(new PartitionRow(1, 1, "p", 0));
    }
    commit.contents(1, new Contents(0, n, n, n, 0, 0, false));
  }

  private static void entry(Commit commit, String space, int moreEntries) {
    entry(commit, space, 0, moreEntries);
  }

  /** Makes, changes or removes an entry, as its space grows by 1, 0 or -1. */
  private static void entry(Commit commit, String space, int key, int moreEntries) {
    long version = MICROS.addAndGet(1_000);
    var address = new EntryKey(TENANT, EntryKey.Kind.KV, space, "k" + key);
    var value = moreEntries < 0 ? null : new byte[1];
    commit.entries.add(
        new Entry(address, version, 0, version, Entry.NEVER, 1, "", value),
        moreEntries,
        moreEntries);
    commit.entries.mark(epoch, version);
  }

  private static void trace(Commit commit, int n) {
    var id = new UUID(0, n);
    commit.traces.add(new TraceRow(id, TENANT, 1, id, id, new byte[1], "g", "e", "", List.of(), n));
  }

  private static void safeTime(Commit commit, int n) {
    commit.changes.add(session -> new Tx(session, WRITER).change("tell_safe_time", (long) n));
  }
}
