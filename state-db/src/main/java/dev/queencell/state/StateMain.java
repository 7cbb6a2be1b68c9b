package dev.queencell.state;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.DnsCache;
import dev.queencell.platform.process.FatalErrorHandler;
import dev.queencell.platform.process.LogBound;
import dev.queencell.platform.process.ServerHeapPlan;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Postponement;
import dev.queencell.state.control.Rehearsal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.incident.IncidentWatch;
import dev.queencell.state.mail.Mailer;
import dev.queencell.state.move.Mover;
import dev.queencell.state.purge.ClosedTenants;
import dev.queencell.state.purge.Dormancy;
import dev.queencell.state.purge.Purger;
import dev.queencell.state.purge.Sweeps;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.store.Database;
import dev.queencell.state.store.PromptArchiving;
import dev.queencell.state.usage.MonthlyQuotas;
import dev.queencell.state.usage.RollUp;
import dev.queencell.state.watch.CellHistory;
import dev.queencell.state.watch.CellProbes;
import dev.queencell.state.watch.CellProcesses;
import dev.queencell.state.watch.RecoveryPoint;
import java.time.InstantSource;
import java.util.List;

/**
 * The entry point of the tenant-state service. Starts the service, or prints why it can't start.
 */
public final class StateMain implements AutoCloseable {
  private static final long STOP_MS = 3_000;
  private static final long PRUNE_INTERVAL_MS = 600_000;
  private static final long SWEEP_INTERVAL_MS = 3_600_000;
  private static final long POLL_INTERVAL_MS = 1_000;
  private static final long MONTH_INTERVAL_MS = 20_000;
  private static final long REOPEN_INTERVAL_MS = 30_000;

  private final Database database;
  private final ChangeFeed feed;
  private final PromptArchiving archiving;
  private final CellProbes probes;
  private final HttpServer server;
  private final Housekeeping housekeeping = new Housekeeping("housekeeping");
  // A long roll-up or a hanging broker must not delay the expiry of keys, nor let the claim on a
  // move expire.
  private final Housekeeping polling = new Housekeeping("due-work");
  private final Housekeeping expiring = new Housekeeping("expiry");
  private final Housekeeping addingUp = new Housekeeping("roll-up");
  private final Housekeeping purging = new Housekeeping("purge");
  private final Housekeeping moving = new Housekeeping("moves");
  private final Housekeeping mailing = new Housekeeping("mail");
  private final Housekeeping sampling = new Housekeeping("sample");
  private final Housekeeping watching = new Housekeeping("incidents");
  private final Housekeeping probing = new Housekeeping("probes");

  private StateMain(StateConfig config, Database database) {
    this.database = database;
    feed = new ChangeFeed(database, config.sqsPairs());
    archiving = new PromptArchiving(database);
    var transactions = new TransactionRunner(database, this::committed);
    boolean endedRehearsal = Rehearsal.enter(transactions, config.rehearsalBrokerUrl());
    Postponement.ifMarked(transactions, config.home(), endedRehearsal);
    var quotas = new MonthlyQuotas(transactions, config.usage().warnPercent());
    var sessions = new Sessions(transactions, config.sessions(), InstantSource.system());
    var history = new CellHistory(config.history(), transactions);
    var processes =
        new CellProcesses(config.history(), config.home(), transactions, InstantSource.system());
    probes = new CellProbes(transactions);
    var parts =
        new StateApi.Parts(
            feed,
            quotas,
            sessions,
            history,
            processes,
            probes,
            new RecoveryPoint(config.home(), InstantSource.system()),
            config.sqsPairs(),
            config.links());
    server = StateApi.start(config.access(), database, transactions, parts);
    Runnable addUp = () -> RollUp.run(database, config.usage().keepDays(), Interrupts::sleep);
    housekeeping
        .every("prune the change feed", 0, PRUNE_INTERVAL_MS, feed::prune)
        .every("check monthly quotas", 0, config.usage().rollUpMs(), quotas::judgeAll)
        .every(
            "begin a month",
            0,
            MONTH_INTERVAL_MS,
            () -> transactions.change(ChangeFeed::announceMonth))
        .every("sweep old rows", 0, SWEEP_INTERVAL_MS, new Sweeps(transactions)::run);
    if (!config.isRehearsal()) {
      watchLeavingTenants(transactions, config);
    }
    addingUp.every("add usage up", 0, config.usage().rollUpMs(), addUp);
    var due = new DueWork(database, feed, triggers(transactions, config));
    polling.every("look for due work", 0, POLL_INTERVAL_MS, due::poll);
    if (config.incidentSeconds() > 0) {
      var watch = new IncidentWatch(transactions, config.incidentSeconds());
      watching.every("look for incidents", watch.intervalMs(), watch.intervalMs(), watch::run);
    }
    if (config.history().cell() != null) {
      // The first sample waits, and leaves the CPU to the processes that are starting.
      long intervalMs = config.history().intervalMs();
      sampling.every("sample the cell", intervalMs, intervalMs, history::sample);
    }
  }

  private void committed(long awaitedChange) {
    archiving.changed();
    feed.committed(awaitedChange);
  }

  private DueWork.Triggers triggers(TransactionRunner transactions, StateConfig config) {
    return new DueWork.Triggers(
        archiving::changed,
        expiring.onDemand("end rotated keys", () -> transactions.change(KeyRotation::expire)),
        purging.onDemand("purge", new Purger(transactions)::run),
        moving.onDemand("move clusters", new Mover(transactions)::run),
        mailTrigger(transactions, config),
        probing.onDemand("probe the cells", probes::probeAll));
  }

  private Runnable mailTrigger(TransactionRunner transactions, StateConfig config) {
    if (config.isRehearsal()) {
      return mailing.onDemand("drop mail", () -> transactions.change(Rehearsal::dropMail));
    }
    var mailer = new Mailer(transactions, config.smtp(), config.links());
    mailing.every("drop old mails", 0, SWEEP_INTERVAL_MS, mailer::giveUp);
    return mailing.onDemand("send mail", mailer::run);
  }

  private void watchLeavingTenants(TransactionRunner transactions, StateConfig config) {
    // The first round waits, so that after an outage tenants and spooled usage come back before it,
    // and after a restore by hand the operator can postpone deletions.
    long roundMs = config.usage().rollUpMs();
    boolean mails = config.smtp().isPresent();
    var sweeps = new Sweeps(transactions);
    var closed = new ClosedTenants(transactions, mails);
    housekeeping
        .every("look for dormant tenants", roundMs, roundMs, new Dormancy(transactions, mails)::run)
        .every("delete closed tenants", roundMs, roundMs, closed::deleteDue)
        .every("delete accounts without a role", roundMs, roundMs, sweeps::deleteAccounts)
        .every("reopen used tenants", REOPEN_INTERVAL_MS, REOPEN_INTERVAL_MS, closed::reopenUsed);
  }

  /** Runs until the process is signalled to stop. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    DnsCache.shorten();
    FatalErrorHandler.of("queencell-state");
    try {
      var settings = new Settings(System.getenv());
      LogBound.keep(settings);
      var config = StateConfig.read(settings);
      System.out.println(settings.describe());
      System.out.println(ServerHeapPlan.OWN.describe());
      var service = start(config);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(service::close));
      System.out.printf("ready on http://%s:%d%n", config.access().host(), service.port());
    } catch (IllegalStateException e) {
      System.err.println("queencell-state: " + e.getMessage());
      System.exit(1);
    }
  }

  /** Starts the service in this JVM. */
  public static StateMain start(Settings settings) {
    return start(StateConfig.read(settings));
  }

  static StateMain start(StateConfig config) {
    var database = Database.open(config.database());
    try {
      return new StateMain(config, database);
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }

  public int port() {
    return server.port();
  }

  @Override
  public void close() {
    List.of(polling, housekeeping, addingUp, expiring, purging, moving, mailing, sampling, watching)
        .forEach(rounds -> rounds.close(STOP_MS));
    probing.close();
    feed.close();
    try {
      server.close();
    } finally {
      probes.close();
      archiving.close();
      database.close();
    }
  }
}
