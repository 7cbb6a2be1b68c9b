package dev.queencell.state;

import dev.queencell.http.Housekeeping;
import dev.queencell.http.Settings;
import dev.queencell.http.process.BuildIdentity;
import dev.queencell.http.process.LastWords;
import dev.queencell.http.process.LogBound;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.sql.Primary;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.move.Mover;
import dev.queencell.state.purge.Purger;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.store.Database;
import dev.queencell.state.usage.MonthlyQuotas;
import dev.queencell.state.usage.RollUp;
import dev.queencell.state.watch.CellHistory;
import dev.queencell.state.watch.MeasuredPoints;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/** Starts the tenant-state service, or says in one line why it can't. */
public final class StateMain implements AutoCloseable {
  private static final long STOP_MS = 3_000;
  private static final long PRUNE_INTERVAL_MS = 600_000;
  private static final long SWEEP_INTERVAL_MS = 3_600_000;
  private static final long EXPIRY_INTERVAL_MS = 500;
  private static final long MOVE_INTERVAL_MS = 1_000;
  private static final long PURGE_INTERVAL_MS = 1_000;

  /** The edge hears of a deletion within two seconds; what it let pass before has come by then. */
  private static final Duration PURGE_SETTLE = Duration.ofSeconds(5);

  private final Database database;
  private final ChangeFeed feed;
  private final HttpServer server;
  private final List<Housekeeping> housekeeping;

  private StateMain(
      Database database, ChangeFeed feed, HttpServer server, List<Housekeeping> housekeeping) {
    this.feed = feed;
    this.database = database;
    this.server = server;
    this.housekeeping = housekeeping;
  }

  /** Runs until the process is told to stop. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    Primary.shortenDnsCache();
    LastWords.of("queencell-state");
    try {
      var settings = new Settings(System.getenv());
      LogBound.keep(settings);
      var config = StateConfig.read(settings);
      System.out.println(settings.describe());
      var service = start(config);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(service::close));
      System.out.printf("ready on http://%s:%d%n", config.access().host(), service.port());
    } catch (IllegalStateException e) {
      System.err.println("queencell-state: " + e.getMessage());
      System.exit(1);
    }
  }

  static StateMain start(StateConfig config) {
    var database = Database.open(config.database());
    try {
      var feed = new ChangeFeed(database);
      var ledger = new Ledger(database, feed::wake);
      var quotas = new MonthlyQuotas(ledger, config.usage().warnPercent());
      var sessions = new Sessions(ledger, config.sessions(), InstantSource.system());
      var history = new CellHistory(config.history(), ledger);
      var server =
          StateApi.start(
              config.access(),
              database,
              ledger,
              new StateApi.Parts(
                  feed, quotas, sessions, history, new MeasuredPoints(config.points())),
              BuildIdentity.read());
      var housekeeping = new Housekeeping("housekeeping");
      // A broker that hangs must not keep keys from expiring.
      var purging = new Housekeeping("purge");
      var rollUp = new RollUp(database, config.usage().keepDays());
      housekeeping.every("prune the change feed", 0, PRUNE_INTERVAL_MS, feed::prune);
      housekeeping.every(
          "add usage up",
          0,
          config.usage().rollUpMs(),
          () -> {
            var _ = rollUp.run();
            quotas.judgeAll();
          });
      housekeeping.every("forget ended sessions", 0, SWEEP_INTERVAL_MS, sessions::sweep);
      housekeeping.every(
          "end rotated keys", 0, EXPIRY_INTERVAL_MS, new KeyRotation(ledger)::expire);
      purging.every("purge", 0, PURGE_INTERVAL_MS, new Purger(database, ledger, PURGE_SETTLE)::run);
      var sampling = new Housekeeping("sample");
      if (config.history().cell() != null) {
        // The first sample waits, and leaves the CPU to the processes that are starting.
        long intervalMs = config.history().intervalMs();
        sampling.every("sample the cell", intervalMs, intervalMs, history::sample);
      }
      // Long work must not let the claim of a move run out.
      var moving = new Housekeeping("moves");
      moving.every("move clusters", 0, MOVE_INTERVAL_MS, new Mover(ledger)::run);
      return new StateMain(
          database, feed, server, List.of(housekeeping, purging, moving, sampling));
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /** The port that is listened on. */
  int port() {
    return server.port();
  }

  @Override
  public void close() {
    housekeeping.forEach(rounds -> rounds.close(STOP_MS));
    feed.close();
    try {
      server.close();
    } finally {
      database.close();
    }
  }
}
