package dev.queencell.enginebench;

import dev.queencell.broker.EngineSettings;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.cell.plan.Budget;
import dev.queencell.cell.plan.CellPlan;
import dev.queencell.platform.Resources;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.PostgresServer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A message engine on an embedded PostgreSQL of its own, which has the settings of a cell without
 * caps. The data lie in the temporary folder, and are deleted at the end, also after a kill.
 */
final class Rig implements AutoCloseable {
  private static final String DATABASE = "postgres";
  private static final String STORED = Resources.text(Rig.class, "stored.sql");
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int KEY_BYTES = 16;

  /**
   * What the database holds. PostgreSQL reports the rows of a session some seconds late.
   *
   * @param segmentsWritten since the start
   * @param keysWritten deduplication keys since the start
   * @param keyBytes the size of their tables
   */
  record Stored(long bytes, long segments, long segmentsWritten, long keysWritten, long keyBytes) {
    static final Stored NOTHING = new Stored(0, 0, 0, 0, 0);

    long segmentsDeleted() {
      return segmentsWritten - segments;
    }
  }

  private final AtomicLong keysWritten = new AtomicLong();
  private final PostgresServer postgres;
  private Engine engine;

  Rig(Options options) {
    postgres = PostgresServer.durable(postgresSettings(options));
    try {
      engine = OwnerEngine.open(EngineSettings.read(environment(), new KeyCounter()));
      Await.until("the engine serves", PATIENCE, () -> engine.role() == Engine.Role.OWNER);
    } catch (RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  Engine engine() {
    return engine;
  }

  long freeDiskBytes() {
    return postgres.folder().toFile().getUsableSpace();
  }

  Stored stored() throws SQLException {
    try (var session = postgres.dataSource(DATABASE).getConnection();
        var statement = session.createStatement()) {
      statement.setQueryTimeout((int) PATIENCE.toSeconds());
      var row = statement.executeQuery(STORED);
      row.next();
      return new Stored(
          row.getLong("database_bytes"),
          row.getLong("segments"),
          row.getLong("segments_written"),
          keysWritten.get(),
          row.getLong("key_bytes"));
    }
  }

  @Override
  public void close() {
    try (postgres) {
      if (engine != null) {
        engine.close();
      }
    }
  }

  private static Map<String, String> postgresSettings(Options options) {
    var settings = CellPlan.of(Budget.of(0, 0, Budget.Host.here())).serverSettings("pg");
    settings.put("max_wal_size", options.maxWalGb + "GB");
    settings.put("min_wal_size", options.maxWalGb * 1024 / 4 + "MB");
    settings.putAll(options.postgres);
    return settings;
  }

  /** The broker's settings of this process apply, except those that name a database. */
  private Map<String, String> environment() {
    var environment = new HashMap<>(System.getenv());
    environment.keySet().removeIf(name -> name.startsWith("PG_"));
    environment.put("PG_HOST", postgres.host() + ":" + postgres.port());
    environment.put("PG_DB", DATABASE);
    environment.put("PG_USER", PostgresServer.USER);
    environment.put("PG_PASSWORD", postgres.password());
    return environment;
  }

  /** Counts the deduplication keys of each commit, since one row holds those of a segment. */
  private final class KeyCounter implements CommitWatch {
    @Override
    public void afterCommit(Commit commit) {
      long bytes = commit.hashes.stream().mapToLong(row -> row.hashes().length).sum();
      keysWritten.addAndGet(bytes / KEY_BYTES);
    }
  }
}
