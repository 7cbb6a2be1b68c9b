package dev.queencell.state;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.DnsCache;
import dev.queencell.platform.process.FatalErrorHandler;
import dev.queencell.platform.process.LogBound;
import dev.queencell.platform.process.ServerHeapPlan;
import dev.queencell.state.api.CellRoutes;
import dev.queencell.state.api.ClusterRoutes;
import dev.queencell.state.api.ClusterSlugs;
import dev.queencell.state.api.PlanRoutes;
import dev.queencell.state.api.TenantRoutes;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.broker.CellProbes;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Postponement;
import dev.queencell.state.control.Rehearsal;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.edge.EdgeRoutes;
import dev.queencell.state.edge.LibraryRoutes;
import dev.queencell.state.features.backup.BackupRoutes;
import dev.queencell.state.features.backup.RecoveryPoint;
import dev.queencell.state.features.billing.BillingRoutes;
import dev.queencell.state.features.billing.UseRoutes;
import dev.queencell.state.features.console.ClosingRoutes;
import dev.queencell.state.features.console.ConsoleRoutes;
import dev.queencell.state.features.console.FrontRoutes;
import dev.queencell.state.features.console.SecurityRoutes;
import dev.queencell.state.features.incident.IncidentRoutes;
import dev.queencell.state.features.incident.IncidentWatch;
import dev.queencell.state.features.mail.Mailer;
import dev.queencell.state.features.move.MoveRoutes;
import dev.queencell.state.features.move.Mover;
import dev.queencell.state.features.signup.LinkRoutes;
import dev.queencell.state.features.signup.SignUpRoutes;
import dev.queencell.state.features.watch.Backlogs;
import dev.queencell.state.features.watch.CellHistory;
import dev.queencell.state.features.watch.CellProcesses;
import dev.queencell.state.features.watch.OperatorRoutes;
import dev.queencell.state.features.watch.StandingRoutes;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.purge.ClosedTenants;
import dev.queencell.state.purge.Dormancy;
import dev.queencell.state.purge.Purger;
import dev.queencell.state.purge.Sweeps;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.store.Database;
import dev.queencell.state.store.PromptArchiving;
import dev.queencell.state.usage.MonthlyQuotas;
import dev.queencell.state.usage.RollUp;
import io.javalin.config.RoutesConfig;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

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

  private final StateConfig config;
  private final Database database;
  private final ChangeFeed feed;
  private final PromptArchiving archiving;
  private final TransactionRunner transactions;
  private final MonthlyQuotas quotas;
  private final Sessions sessions;
  private final CellProbes probes;
  private final CellHistory history;
  private final HttpServer server;
  private final List<Housekeeping> threads = new ArrayList<>();

  /** A stop does not wait for a probe. */
  private final Housekeeping probing = new Housekeeping("probes");

  private StateMain(StateConfig config, Database database) {
    this.config = config;
    this.database = database;
    feed = new ChangeFeed(database, config.sqsPairs());
    archiving = new PromptArchiving(database);
    transactions = new TransactionRunner(database, this::committed);
    boolean endedRehearsal = Rehearsal.enter(transactions, config.rehearsalBrokerUrl());
    Postponement.ifMarked(transactions, config.home(), endedRehearsal);
    quotas = new MonthlyQuotas(transactions, config.usage().warnPercent());
    sessions = new Sessions(transactions, config.sessions(), InstantSource.system());
    history = new CellHistory(config.history(), transactions);
    probes = new CellProbes(transactions);
    server = StateApi.start(config.access(), database, sessions, routes());
    startTasks();
  }

  private List<Consumer<RoutesConfig>> routes() {
    var clock = InstantSource.system();
    var pairs = config.sqsPairs();
    int warnPercent = quotas.warnPercent();
    var broker = new CellBroker(transactions);
    var slugs = new ClusterSlugs(transactions, config.links().address());
    var front = new FrontRoutes(sessions, config.access().cookieDomain());
    var console = new ConsoleRoutes(transactions, sessions, pairs, warnPercent);
    var links = new LinkRoutes(transactions, sessions, config.links(), front, console);
    var processes = new CellProcesses(config.history(), config.home(), transactions, clock);
    return List.of(
        // The core.
        new TenantRoutes(transactions, slugs, pairs, warnPercent)::addTo,
        new CellRoutes(transactions, probes)::addTo,
        new ClusterRoutes(transactions, slugs, quotas, broker, pairs)::addTo,
        new PlanRoutes(transactions, quotas)::addTo,
        new EdgeRoutes(transactions, database, feed, quotas, pairs)::addTo,
        new LibraryRoutes(transactions)::addTo,
        // The features.
        front::addTo,
        new SecurityRoutes(transactions, sessions, front)::addTo,
        console::addTo,
        new ClosingRoutes(transactions, console)::addTo,
        links::addTo,
        new SignUpRoutes(transactions, sessions, config.links(), links)::addTo,
        new BillingRoutes(transactions)::addTo,
        new UseRoutes(transactions, warnPercent)::addTo,
        new IncidentRoutes(transactions, console)::addTo,
        new MoveRoutes(transactions)::addTo,
        new BackupRoutes(transactions, slugs, new RecoveryPoint(config.home(), clock))::addTo,
        new OperatorRoutes(transactions, broker, history, processes)::addTo,
        new StandingRoutes(transactions, new Backlogs(broker, clock))::addTo);
  }

  private void startTasks() {
    // First, so that a stop ends it before the threads that it wakes.
    var polling = thread("due-work");
    long roundMs = config.usage().rollUpMs();
    Runnable beginMonth = () -> transactions.change(ChangeFeed::announceMonth);
    var housekeeping =
        thread("housekeeping")
            .every("prune the change feed", 0, PRUNE_INTERVAL_MS, feed::prune)
            .every("check monthly quotas", 0, roundMs, quotas::judgeAll)
            .every("begin a month", 0, MONTH_INTERVAL_MS, beginMonth)
            .every("sweep old rows", 0, SWEEP_INTERVAL_MS, new Sweeps(transactions)::run);
    if (!config.isRehearsal()) {
      watchLeavingTenants(housekeeping);
    }
    Runnable addUp = () -> RollUp.run(database, config.usage().keepDays(), Interrupts::sleep);
    thread("roll-up").every("add usage up", 0, roundMs, addUp);

    polling.every("look for due work", 0, POLL_INTERVAL_MS, dueWork()::poll);
    if (config.incidentSeconds() > 0) {
      var watch = new IncidentWatch(transactions, config.incidentSeconds());
      long intervalMs = watch.intervalMs();
      thread("incidents").every("look for incidents", intervalMs, intervalMs, watch::run);
    }
    if (config.history().cell() != null) {
      // The first sample waits, and leaves the CPU to the processes that are starting.
      long intervalMs = config.history().intervalMs();
      thread("sample").every("sample the cell", intervalMs, intervalMs, history::sample);
    }
  }

  /**
   * Tasks get threads of their own: a long roll-up or a hanging broker must not delay the expiry of
   * keys, nor let the claim on a move expire.
   */
  private Housekeeping thread(String name) {
    threads.add(new Housekeeping(name));
    return threads.getLast();
  }

  private void committed(long awaitedChange) {
    archiving.changed();
    feed.committed(awaitedChange);
  }

  private DueWork dueWork() {
    Runnable expire = () -> transactions.change(KeyRotation::expire);
    return new DueWork(database, feed, archiving::changed)
        .when("keys", thread("expiry").onDemand("end rotated keys", expire))
        .when("purges", thread("purge").onDemand("purge", new Purger(transactions)::run))
        .when("moves", thread("moves").onDemand("move clusters", new Mover(transactions)::run))
        .when("mails", mailTrigger(thread("mail")))
        .when("several_cells", probing.onDemand("probe the cells", probes::probeAll));
  }

  private Runnable mailTrigger(Housekeeping mailing) {
    if (config.isRehearsal()) {
      return mailing.onDemand("drop mail", () -> transactions.change(Rehearsal::dropMail));
    }
    var mailer = new Mailer(transactions, config.smtp(), config.links());
    mailing.every("drop old mails", 0, SWEEP_INTERVAL_MS, mailer::giveUp);
    return mailing.onDemand("send mail", mailer::run);
  }

  private void watchLeavingTenants(Housekeeping housekeeping) {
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
    threads.forEach(rounds -> rounds.close(STOP_MS));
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
