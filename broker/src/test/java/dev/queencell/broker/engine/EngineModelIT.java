package dev.queencell.broker.engine;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.testsupport.TestDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs a few random histories against the reference model on PostgreSQL, for what {@link
 * EngineModelTest} can't cover: the SQL of commits, loads, seeks and retention, real threads,
 * firing timers, and cut database sessions.
 */
class EngineModelIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final RetentionConfig RETENTION = new RetentionConfig(50, 10, 30, 30);

  @Test
  void theEngineOnPostgresDoesWhatTheModelSays() {
    try (var cell = new EngineFixture(DATABASE, ModelHistory.CACHE_BYTES, RETENTION)) {
      Seeds.run("model on PostgreSQL", 2, seed -> new ModelHistory(cell, seed).run(150));
    }
  }
}
