package dev.queencell.state.store;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.sql.Commits;
import dev.queencell.platform.sql.Primary;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks every second whether the PostgreSQL primary responds, accepts writes and has them
 * confirmed by its synchronous standby. When the server stops responding or is demoted, all pooled
 * connections are closed at once; the pool would otherwise keep them until they expire. Runs on one
 * thread with its own connection.
 */
final class PrimaryWatch {
  private static final Logger LOG = LoggerFactory.getLogger(PrimaryWatch.class);

  private static final long INTERVAL_MS = 1_000;
  private static final int TIMEOUT_SECONDS = 6;

  private final Primary primary;
  private final Statements statements;
  private final Runnable emptyPool;
  private final Housekeeping thread = Housekeeping.onPlatformThread("primary-watch");
  private long switchesSeen;

  PrimaryWatch(Primary primary, Statements statements, Runnable emptyPool) {
    this.primary = primary;
    this.statements = statements;
    this.emptyPool = emptyPool;
  }

  void start() {
    thread.every("watch the primary", 0, INTERVAL_MS, this::watchOneSession);
  }

  private void watchOneSession() {
    try (var session = primary.open("state-watch", TIMEOUT_SECONDS)) {
      watch(session);
    } catch (SQLException e) {
      LOG.warn("can't write the tenant state now: {}", e.getMessage());
    }
  }

  private void watch(Connection session) throws SQLException {
    var watched = primary.status();
    try {
      do {
        primary.inspect(session);
        var status = primary.status();
        if (status.synchronous() || status.unwritable() != null) {
          primary.confirm(session);
        }
        if (status.switches() != switchesSeen) {
          new Tx(session, statements).change("edge/new_feed_epoch");
          switchesSeen = status.switches();
        }
      } while (Interrupts.sleep(INTERVAL_MS));
    } catch (SQLException e) {
      // A primary without its standby still serves reads.
      if (Primary.isLost(e) && !Commits.isUnconfirmed(e)) {
        primary.cutSessionsOf(watched);
        emptyPool.run();
      }
      throw e;
    }
  }

  /** The thread ends soon after. */
  void close() {
    thread.close();
  }
}
