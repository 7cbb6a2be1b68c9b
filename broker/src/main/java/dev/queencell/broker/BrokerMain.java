package dev.queencell.broker;

import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.maintenance.DatabaseSwitches;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.owner.DiskWatch;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.broker.spool.Spool;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.platform.process.DnsCache;
import dev.queencell.platform.process.FatalErrorHandler;
import dev.queencell.platform.process.LogBound;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * The broker's entry point: starts it, or prints why it can't. The broker is ready when it owns its
 * database, or is a standby because another broker does; until then requests wait. If the database
 * is unavailable or loading takes long, pushes are buffered on local disk.
 */
public final class BrokerMain implements AutoCloseable {
  /** The requests that have waited in a proxy through a restart arrive within this time. */
  private static final long RETURN_MS = 1_500;

  private static final long READY_POLL_MS = 10;

  private static final long SHORT_LOAD_MS = 5_000;

  /** Less than what service managers usually grant, and the kit in particular. */
  private static final long STOP_MS_MAX = 13_000;

  /** The started parts, the last first: they end in this order. */
  private final ArrayDeque<AutoCloseable> started = new ArrayDeque<>();

  private OwnerEngine engine;
  private Maintenance maintenance;
  private Pushes pushes;
  private BrokerApi api;
  private WarmUp warmUp;
  private BrokerWarmUp workload;

  private BrokerMain() {}

  /** Runs until the process is signalled to stop. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) throws InterruptedException {
    DnsCache.shorten();
    FatalErrorHandler.of("queencell-broker");

    try {
      var settings = new Settings(System.getenv());
      LogBound.keep(settings);
      var config = BrokerConfig.read(settings);
      System.out.println(settings.describe());
      System.out.println(config.engine().shares().heap.describe());
      var broker = start(config);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(broker::stop));
      broker.awaitReady();
      System.out.printf("ready on http://%s:%d%n", config.api().bindAddr(), broker.port());
      broker.engine.onNewerSchema(BrokerMain::exit);
      broker.warmUp();
    } catch (IllegalStateException e) {
      exit(e);
    }
  }

  @SuppressWarnings({"SystemOut", "SystemExitOutsideMain"}) // Only main passes it on.
  private static void exit(IllegalStateException reason) {
    System.err.println("queencell-broker: " + reason.getMessage());
    System.exit(1);
  }

  /**
   * Closes within a deadline, so that a hanging database does not get the process killed. Requests
   * that are cut off had no response; those with a response are durable already.
   */
  private void stop() {
    var closing = Thread.ofPlatform().daemon().start(this::close);
    Interrupts.await(() -> closing.join(Duration.ofMillis(STOP_MS_MAX)));
  }

  static BrokerMain start(BrokerConfig config) {
    var broker = new BrokerMain();
    try {
      broker.open(config);
      return broker;
    } catch (RuntimeException e) {
      broker.close();
      throw e;
    }
  }

  private void open(BrokerConfig config) {
    // The port is bound first, so that clients wait for the start and are not refused.
    var socket = started(Listener.bind(config.api().bindAddr(), config.api().port()));
    var cell = config.engine();
    var access = started(new AccessControl(config.auth()));
    var spool = Spool.open(config.spool(), cell.cipher());
    started.push(spool);
    maintenance = started(new Maintenance(new DatabaseSwitches(cell.database())));
    engine = OwnerEngine.open(cell);
    started(new DiskWatch(engine, config.disk())).start();
    var owner = started(new OwnerClient(config.ownerToken()));
    pushes = new Pushes(engine, spool, maintenance::pushPaused, owner, config.spool().retryMs());
    var gates = new Gates(access, maintenance, pushes, cell.cipher(), owner);
    warmUp = started(new WarmUp(config.warmUpMs(), WarmUp.GRACE_MS));
    workload = new BrokerWarmUp(config, gates, BrokerWarmUp.PLAN);
    awaitShortLoad();
    api =
        new BrokerApi(
            socket, config.api(), engine, engine.calls(), gates, BuildIdentity.read(), warmUp);
  }

  /**
   * Leaves clients in the accept queue while the load may end soon. Spooling their pushes would
   * take the CPU from the load, and the replay would hold up the pushes after it.
   */
  private void awaitShortLoad() {
    for (long ms = 0;
        ms < SHORT_LOAD_MS && engine.role() == Engine.Role.LOADING;
        ms += READY_POLL_MS) {
      engine.requireKnownSchema();
      if (engine.primary().unreachable() != null || !Interrupts.sleep(READY_POLL_MS)) {
        return;
      }
    }
  }

  private <T extends AutoCloseable> T started(T part) {
    started.push(part);
    return part;
  }

  /** Waits until the broker owns its database, or is a standby. */
  void awaitReady() throws InterruptedException {
    while (engine.role() == Engine.Role.LOADING || !maintenance.known()) {
      engine.requireKnownSchema();
      Thread.sleep(READY_POLL_MS);
    }
  }

  /** Starts the warm-up, which needs the schema, once waiting clients have had time to return. */
  void warmUp() {
    // Pushes and pops count also for the default tenant.
    LongSupplier tenantRequests = () -> Math.max(api.tenantRequests(), engine.pushesAndPops());
    warmUp.start(RETURN_MS, tenantRequests, () -> engine.role() != Engine.Role.OWNER, workload);
  }

  /** The port that is listened on. */
  int port() {
    return api.port();
  }

  /**
   * Stops in this order: refuses new requests, stops spooling, finishes the running commits,
   * releases the ownership, stops listening, and flushes the spool. Each step has its own deadline.
   */
  @Override
  public void close() {
    if (api != null) {
      api.refuse();
    }
    if (pushes != null) {
      pushes.stopSpooling();
    }
    close(engine);
    close(api);
    close(pushes);
    started.forEach(BrokerMain::close);
  }

  private static void close(AutoCloseable part) {
    try {
      if (part != null) {
        part.close();
      }
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
