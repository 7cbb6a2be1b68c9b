package dev.queencell.measure.sample;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.platform.Resources;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Samples PostgreSQL's statistics since the last sample, and the current wait events of its
 * backends. The per-table views and the database's size are costly to query, so they are read only
 * every few samples.
 */
final class DatabaseProbe implements Sampling.Probe {
  private static final int TABLES_EVERY_SAMPLES = 5;
  private static final int OLDEST_RELEASE = 14;
  private static final Set<String> STATES = Set.of("databaseBytes", "liveTuples", "deadTuples");
  private static final String TABLES = Resources.text(Postgres.class, "tables.sql");
  private static final String WAITS = Resources.text(Postgres.class, "waits.sql");
  private static final String JOURNAL = Resources.text(Postgres.class, "journal.sql");

  private final Postgres postgres;
  private final CsvFile.Writer counters;
  private final CsvFile.Writer waits;
  private final Counters totals = new Counters();
  private String query;
  private long samples;
  private Clock.Instant last;
  private long ownSubtracted;
  private volatile long journalPid;

  DatabaseProbe(Postgres postgres, Path folder, String runId) throws IOException {
    this.postgres = postgres;
    this.counters = SampleFile.DATABASE.create(folder, runId);
    this.waits = SampleFile.WAITS.create(folder, runId);
  }

  @Override
  public void sample(Clock.Instant now) throws SQLException, IOException {
    if (query == null) {
      query = queryOf(postgres.server().getDatabaseMajorVersion());
    }
    var rows = postgres.outside(query, postgres.database());
    if (rows.isEmpty()) {
      throw new SQLException("there is no database " + postgres.database());
    }
    var values = values(rows.getFirst());
    values.computeIfPresent("commits", (column, commits) -> commits - ownAmong(commits));
    if (samples % TABLES_EVERY_SAMPLES == 0) {
      values.putAll(values(postgres.inside(TABLES).getFirst()));
      for (var backend : postgres.outside(JOURNAL, postgres.database())) {
        journalPid = ((Number) backend.get("pid")).longValue();
      }
    }
    counters.row(now.line(last, values));
    last = now;
    for (var wait : postgres.outside(WAITS, Postgres.APPLICATION_NAME)) {
      waits.row(now.line(null, wait));
    }
    samples++;
  }

  /** The backend that was last seen writing the broker's commits; 0 for none. For any thread. */
  long journalPid() {
    return journalPid;
  }

  @Override
  public void close() throws IOException {
    postgres.close();
    counters.close();
    waits.close();
  }

  /** Release 17 gave the checkpoint counters a view; 18 moved the WAL's IO into pg_stat_io. */
  private static String queryOf(int release) {
    if (release < OLDEST_RELEASE) {
      throw new IllegalArgumentException(
          "PostgreSQL %d can't be sampled; it takes %d or newer"
              .formatted(release, OLDEST_RELEASE));
    }
    return Resources.text(Postgres.class, "counters.sql")
        .formatted(
            Resources.text(Postgres.class, release < 18 ? "wal-io-14.sql" : "wal-io-18.sql"),
            Resources.text(
                Postgres.class, release < 17 ? "checkpoints-14.sql" : "checkpoints-17.sql"));
  }

  /**
   * How many of the commits seen are this sampler's. PostgreSQL shows a commit up to some seconds
   * after it happened, so one that can't be among these is left for a later sample.
   */
  private long ownAmong(long commits) {
    long own = Math.min(commits, postgres.commitsInside() - ownSubtracted);
    ownSubtracted += own;
    return own;
  }

  /** Counters as increases, gauges as they are. A generation applies to the columns after it. */
  private Map<String, Long> values(Map<String, Object> row) {
    var values = new HashMap<String, Long>();
    var generation = "";
    for (var column : row.keySet()) {
      if (column.endsWith("Generation")) {
        generation = Objects.toString(row.get(column), "");
      } else if (row.get(column) instanceof Number number) {
        long read = number.longValue();
        var value =
            STATES.contains(column) ? Optional.of(read) : totals.increase(column, generation, read);
        value.ifPresent(known -> values.put(column, known));
      }
    }
    return values;
  }
}
