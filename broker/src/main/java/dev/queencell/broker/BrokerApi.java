package dev.queencell.broker;

import dev.queencell.api.route.NamedPaths;
import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.http.AccessGate;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.BrowserGate;
import dev.queencell.broker.api.http.Routing;
import dev.queencell.broker.api.message.MessageRoutes;
import dev.queencell.broker.api.system.StatusRoutes;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.browse.BrowseRoutes;
import dev.queencell.broker.features.browse.JobRoutes;
import dev.queencell.broker.features.entries.DueEntries;
import dev.queencell.broker.features.entries.EntryRoutes;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.ephemeral.EphemeralRoutes;
import dev.queencell.broker.features.fetch.FetchRoutes;
import dev.queencell.broker.features.history.Analytics;
import dev.queencell.broker.features.history.AnalyticsRoutes;
import dev.queencell.broker.features.history.CellRoutes;
import dev.queencell.broker.features.history.OverviewRoutes;
import dev.queencell.broker.features.kv.KvRoutes;
import dev.queencell.broker.features.monitor.IncidentRoute;
import dev.queencell.broker.features.monitor.TenantMetrics;
import dev.queencell.broker.features.move.MoveRoutes;
import dev.queencell.broker.features.sqs.Actions;
import dev.queencell.broker.features.sqs.SqsFront;
import dev.queencell.broker.features.streams.StreamRoutes;
import dev.queencell.broker.features.targets.DelivererRoutes;
import dev.queencell.broker.features.targets.TargetRoutes;
import dev.queencell.broker.features.timers.Firing;
import dev.queencell.broker.features.timers.Schedules;
import dev.queencell.broker.features.timers.SkippingSchedules;
import dev.queencell.broker.features.timers.TimerRoutes;
import dev.queencell.broker.features.traces.TraceRoutes;
import dev.queencell.broker.features.transactions.KvAndTimers;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.broker.writer.calls.TargetCalls;
import dev.queencell.console.ConsolePage;
import dev.queencell.console.LibraryArchive;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BuildIdentity;
import io.javalin.config.RoutesConfig;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Serves the {@link Core} and the list of features with Javalin. Message, transaction and key-value
 * requests mostly run on selector (event loop) threads, see {@link MessageRoutes}. Every other
 * request has a virtual thread, which blocks on the queue engine until its result is durable.
 *
 * <p>{@link #close()} stops the server but not the engine; close the engine first, so that waiting
 * pops get their responses.
 */
final class BrokerApi implements AutoCloseable {
  final HttpServer server;
  private final Core core;
  private final Actions sqsActions;
  private final List<Feature> features;

  /**
   * Starts serving on a port that is bound already, including the connections that wait there.
   *
   * @param calls access to the writer, for operations that {@link Engine} lacks
   */
  BrokerApi(
      ServerSocketChannel socket,
      ApiConfig config,
      Engine engine,
      WriterCalls calls,
      Gates gates,
      BuildIdentity build,
      WarmUp warmUp) {
    var maintenance = gates.maintenance();
    var store = new EntryStore(calls, gates.cipher());
    var schedules = new Schedules(store);
    var skipping = new SkippingSchedules();
    var ephemeral = new EphemeralRoutes(calls, config, maintenance);
    var hooks =
        new Core.Hooks(
            KvAndTimers.parser(store, maintenance),
            schedules,
            store::bytesOf,
            skipping::lastSkipMicros,
            ephemeral::status);
    core = new Core(config, engine, calls, gates, build, hooks);

    var meters = core.metrics.meters;
    var keyValues =
        new KvRoutes(store, core.tenancy, core.bodies, core.refusals, maintenance, meters);
    features = features(engine, calls, gates, store, keyValues, skipping, ephemeral);
    sqsActions =
        new Actions(engine, new SqsCalls(calls), core.pops, schedules, maintenance, gates.cipher());
    var sqs =
        new SqsFront(engine, sqsActions, gates.access(), core.tenancy, core.bodies, core.refusals);

    Consumer<RoutesConfig> routes =
        javalin -> {
          var api = new ApiRoutes(javalin, engine, core.tenancy, core.bodies);
          beforeEveryRoute(javalin, config, gates.access(), sqs);
          core.register(api);
          features.forEach(feature -> feature.register(api));
          new StatusRoutes(engine, config, build, core.metrics, warmUp).register(javalin);
        };
    var threadless = gated(core.onSelector(keyValues::begin), config, gates.access(), sqs);
    var listener = new Listener(socket, null, config.probes());
    server =
        HttpServer.start(listener, config.stopTimeoutMs(), routes, threadless, NamedPaths::whole);
    new ShareMeters(meters, calls).register(core.bodies, server);
    Routing.requireRows(server.routes());
  }

  /** Every feature but SQS, whose requests a filter takes before any route. */
  private List<Feature> features(
      Engine engine,
      WriterCalls calls,
      Gates gates,
      EntryStore store,
      KvRoutes keyValues,
      SkippingSchedules skipping,
      EphemeralRoutes ephemeral) {
    var maintenance = gates.maintenance();
    var cipher = gates.cipher();
    var meters = core.metrics.meters;
    var analytics = new Analytics(calls);
    Consumer<UUID> onMoved = ephemeral::moved;
    var moves =
        new MoveRoutes(calls, core.tenancy, cipher, onMoved.andThen(_ -> core.replays.wake()));
    var deletion = moves.deletion();
    store.measure(meters);
    ephemeral.measure(meters);
    return List.of(
        keyValues.stopping(DueEntries.pruning(calls, maintenance)::close),
        new TimerRoutes(store, maintenance)
            .stopping(Firing.start(calls, cipher, maintenance, meters, skipping)::close),
        new StreamRoutes(calls, store, maintenance, meters),
        new EntryRoutes(
                store,
                maintenance,
                deletion::deleteAll,
                deletion::deleteBesideQueues,
                new QueueCalls(calls)::deleteIfNotLoadable)
            .stopping(DueEntries.sqsPruning(calls)::close),
        new FetchRoutes(calls, maintenance, cipher, meters),
        ephemeral,
        new TargetRoutes(engine, new TargetCalls(calls), core.queues, core.removals),
        new DelivererRoutes(new TargetCalls(calls), cipher, maintenance::popPaused),
        new BrowseRoutes(calls, cipher),
        new JobRoutes(engine, calls),
        new TraceRoutes(calls, core.tenancy),
        new OverviewRoutes(engine, analytics),
        new AnalyticsRoutes(analytics).stopping(analytics::close),
        new CellRoutes(analytics),
        new IncidentRoute(engine, calls, store, maintenance),
        new TenantMetrics(engine, new Groups(calls)),
        moves);
  }

  /**
   * In this order: calls meant for a target, foreign pages, SQS, the console, tokens, and paths
   * without a row.
   */
  private static void beforeEveryRoute(
      RoutesConfig routes, ApiConfig config, AccessControl access, SqsFront sqs) {
    routes.before(ctx -> TargetHeaders.refuseCall(ctx.header(TargetHeaders.ATTEMPT)));
    browserGate(config, access).register(routes);
    sqs.register(routes);
    console(routes, access);
    new AccessGate(access).register(routes);
    Routing.refuseUnlisted(routes);
  }

  /** The same filters before the routes that run on a selector, over HTTP and over links. */
  private static HttpServer.Async gated(
      AsyncRoutes<AsyncExchange> routes, ApiConfig config, AccessControl access, SqsFront sqs) {
    var browsers = browserGate(config, access);
    var authorized = sqs.beside(new AccessGate(access).before(routes));
    var direct =
        browsers.before(authorized).onlyIf(one -> one.header(TargetHeaders.ATTEMPT) == null);
    return new HttpServer.Async(direct, browsers.withCors(authorized), null);
  }

  private static BrowserGate browserGate(ApiConfig config, AccessControl access) {
    return new BrowserGate(config.corsOrigin(), config.browserHosts(), access.enabled());
  }

  /** The port that is listened on. */
  int port() {
    return server.port();
  }

  long tenantRequests() {
    return core.tenancy.requestCount();
  }

  /** Refuses new requests, so that proxies keep them for the next broker. */
  void refuse() {
    server.refuse();
  }

  @Override
  public void close() {
    server.close();
    core.close();
    sqsActions.close();
    features.forEach(Feature::close);
  }

  /** The console comes before the access check, since its page is where a user enters a token. */
  private static void console(RoutesConfig routes, AccessControl access) {
    var page =
        new ConsolePage(
            ctx ->
                Json.object()
                    .put("atBroker", true)
                    .putPOJO("levels", access.levelsOf(ctx.header("Authorization"))),
            LibraryArchive.EMPTY);
    routes.before(ctx -> {
      if (ConsolePage.owns(ctx.req().getRequestURI())) {
        ctx.skipRemainingHandlers();
        page.serve(ctx);
      }
    });
  }
}
