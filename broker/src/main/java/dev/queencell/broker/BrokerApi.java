package dev.queencell.broker;

import dev.queencell.api.route.NamedPaths;
import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.deadletters.DeadLetterRoutes;
import dev.queencell.broker.api.deadletters.DeadLetters;
import dev.queencell.broker.api.deadletters.ReplayRoutes;
import dev.queencell.broker.api.deadletters.ReplayRunner;
import dev.queencell.broker.api.groups.BacklogSeries;
import dev.queencell.broker.api.groups.GroupRoutes;
import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.groups.InterventionRoutes;
import dev.queencell.broker.api.groups.TenantBacklogs;
import dev.queencell.broker.api.http.AccessGate;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.BrowserGate;
import dev.queencell.broker.api.http.HttpCounters;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Routing;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.message.MessageRoutes;
import dev.queencell.broker.api.message.PopRoute;
import dev.queencell.broker.api.message.Pops;
import dev.queencell.broker.api.message.PushRoute;
import dev.queencell.broker.api.message.TransactionRoutes;
import dev.queencell.broker.api.queues.ConfigureRoute;
import dev.queencell.broker.api.queues.DeletedNames;
import dev.queencell.broker.api.queues.InventoryRoutes;
import dev.queencell.broker.api.queues.QueueRemovals;
import dev.queencell.broker.api.queues.QueueRoutes;
import dev.queencell.broker.api.system.ApiDocument;
import dev.queencell.broker.api.system.MetricsPages;
import dev.queencell.broker.api.system.StatusRoutes;
import dev.queencell.broker.api.system.SystemRoutes;
import dev.queencell.broker.engine.Engine;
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
import dev.queencell.broker.features.move.TenantDeletion;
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
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.broker.writer.calls.TargetCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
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
 * Assembles and runs the broker's HTTP API. Message, transaction and key-value requests mostly run
 * on selector (event loop) threads, see {@link MessageRoutes}. Every other request has a virtual
 * thread, which blocks on the queue engine until its result is durable.
 *
 * <p>{@link #close()} stops the server but not the engine; close the engine first, so that waiting
 * pops get their responses.
 */
public final class BrokerApi implements AutoCloseable {
  private final HttpServer server;

  /** Closes the components that have threads or waiting requests of their own. */
  private final List<Runnable> closers;

  private BrokerApi(HttpServer server, Runnable... closers) {
    this.server = server;
    this.closers = List.of(closers);
  }

  /**
   * Starts serving on a port that is bound already, including the connections that wait there.
   *
   * @param calls access to the writer, for operations that {@link Engine} lacks
   */
  public static BrokerApi start(
      ServerSocketChannel socket,
      ApiConfig config,
      Engine engine,
      WriterCalls calls,
      Gates gates,
      BuildIdentity build,
      WarmUp warmUp) {
    var tenancy = new Tenancy(config.tenancyHeader(), calls::admit);
    var bodies = bodies(config, calls, tenancy);
    var counters = new HttpCounters();
    var analytics = new Analytics(calls);
    var store = new EntryStore(calls, gates.cipher());
    var pruning = DueEntries.pruning(calls, gates.maintenance());
    var sqsPruning = DueEntries.sqsPruning(calls);
    var replays = new ReplayRunner(calls, gates.maintenance());
    var metrics = metricsPages(engine, calls, gates, build, bodies, counters);
    var meters = metrics.meters;
    var forward = new OwnerForward(engine, gates.owner()::ask, bodies, counters);
    var refusals = new Refusals(engine, forward, counters);
    var pops = new Pops(engine, gates.maintenance(), counters);
    var popRoute = new PopRoute(pops, gates.cipher(), config, counters);
    var pushRoute = new PushRoute(engine, gates.pushes());
    var ephemeral = new EphemeralRoutes(calls, config, gates.maintenance());
    var skipping = new SkippingSchedules();
    var firing = Firing.start(calls, gates.cipher(), gates.maintenance(), meters, skipping);
    ephemeral.measure(meters);
    var messages = new MessageRoutes(engine, pushRoute, popRoute, tenancy, bodies, refusals);
    var transactions = transactions(calls, store, tenancy, bodies, refusals, gates);
    var keyValues = new KvRoutes(store, tenancy, bodies, refusals, gates.maintenance(), meters);
    var actions = sqsActions(engine, calls, pops, store, gates);
    var sqs = new SqsFront(engine, actions, gates.access(), tenancy, bodies, refusals);
    var moves = moves(calls, tenancy, gates, ephemeral, replays);
    Consumer<RoutesConfig> all =
        routes -> {
          beforeEveryRoute(routes, config, gates.access(), sqs);
          // Routes are tried in this order: the busiest come first.
          messages.register(routes);
          transactions.register(routes);
          var api = new ApiRoutes(routes, engine, tenancy, bodies);
          keyValues.register(api);
          stateAndFetch(api, calls, gates, store, meters, moves.deletion());
          ephemeral.register(api);
          management(api, calls, gates, store, replays, analytics);
          monitoring(api, calls, gates, store, skipping);
          new StatusRoutes(engine, config, build, metrics, warmUp).register(routes);
          new SystemRoutes(engine, gates.pushes(), gates.maintenance(), ephemeral::status)
              .register(api);
          moves.register(routes);
          new ApiDocument().register(routes);
          refusals.register(routes);
        };
    var threadless = gated(messages.with(transactions, keyValues), config, gates.access(), sqs);
    var listener = new Listener(socket, null, config.probes());
    var server =
        HttpServer.start(listener, config.stopTimeoutMs(), all, threadless, NamedPaths::whole);
    new ShareMeters(meters, calls).register(bodies, server);
    Routing.requireRows(server.routes());

    return new BrokerApi(
        server,
        pops::close,
        actions::close,
        ephemeral::close,
        replays::close,
        firing::close,
        pruning::close,
        sqsPruning::close,
        analytics::close);
  }

  private static BodyBudget bodies(ApiConfig config, WriterCalls calls, Tenancy tenancy) {
    var budgetBytes = calls.shares().budget(Part.BODIES, config.bodyBudgetBytes());
    return new BodyBudget(budgetBytes, config.bodyBytesMax(), tenancy);
  }

  private static TransactionRoutes transactions(
      WriterCalls calls,
      EntryStore store,
      Tenancy tenancy,
      BodyBudget bodies,
      Refusals refusals,
      Gates gates) {
    return new TransactionRoutes(
        new TransactionCalls(calls), store, tenancy, bodies, refusals, gates.maintenance());
  }

  private static MoveRoutes moves(
      WriterCalls calls,
      Tenancy tenancy,
      Gates gates,
      EphemeralRoutes ephemeral,
      ReplayRunner replays) {
    Consumer<UUID> onMoved = ephemeral::moved;
    return new MoveRoutes(calls, tenancy, gates.cipher(), onMoved.andThen(_ -> replays.wake()));
  }

  private static Actions sqsActions(
      Engine engine, WriterCalls calls, Pops pops, EntryStore store, Gates gates) {
    return new Actions(
        engine,
        new SqsCalls(calls),
        pops,
        new Schedules(store),
        gates.maintenance(),
        gates.cipher());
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

  private static void stateAndFetch(
      ApiRoutes api,
      WriterCalls calls,
      Gates gates,
      EntryStore store,
      Meters meters,
      TenantDeletion deletion) {
    store.measure(meters);
    new TimerRoutes(store, gates.maintenance()).register(api);
    new StreamRoutes(calls, store, gates.maintenance(), meters).register(api);
    new EntryRoutes(
            store,
            gates.maintenance(),
            deletion::deleteAll,
            deletion::deleteBesideQueues,
            new QueueCalls(calls)::deleteIfNotLoadable)
        .register(api);
    new FetchRoutes(calls, gates.maintenance(), gates.cipher(), meters).register(api);
  }

  private static void management(
      ApiRoutes api,
      WriterCalls calls,
      Gates gates,
      EntryStore store,
      ReplayRunner replays,
      Analytics analytics) {
    new ConfigureRoute(api.engine()).register(api);
    var queues =
        new QueueRoutes(api.engine(), new QueueCalls(calls), store::bytesOf, calls::sumsOf);
    queues.register(api);
    var schedules = new Schedules(store);
    var removals =
        new QueueRemovals(api.engine(), new QueueCalls(calls), new DeletedNames(calls), schedules);
    removals.register(api);
    new TargetRoutes(api.engine(), new TargetCalls(calls), queues, removals).register(api);
    new DelivererRoutes(new TargetCalls(calls), gates.cipher(), gates.maintenance()::popPaused)
        .register(api);
    new InventoryRoutes(calls, schedules).register(api);
    new DeadLetterRoutes(new DeadLetters(calls), gates.maintenance(), gates.cipher()).register(api);
    new ReplayRoutes(replays).register(api);
    new BrowseRoutes(calls, gates.cipher()).register(api);
    new JobRoutes(api.engine(), calls).register(api);
    new TraceRoutes(calls, api.tenancy()).register(api);
    new GroupRoutes(new Groups(calls), new GroupCalls(calls), gates.maintenance()).register(api);
    new InterventionRoutes(new GroupCalls(calls)).register(api);
    new OverviewRoutes(api.engine(), analytics).register(api);
    new AnalyticsRoutes(analytics).register(api);
    new CellRoutes(analytics).register(api);
  }

  private static MetricsPages metricsPages(
      Engine engine,
      WriterCalls calls,
      Gates gates,
      BuildIdentity build,
      BodyBudget bodies,
      HttpCounters counters) {
    var backlogs = BacklogSeries.writer(calls, gates.maintenance());
    return new MetricsPages(
        engine, build, bodies, counters, gates.pushes(), gates.maintenance(), backlogs);
  }

  private static void monitoring(
      ApiRoutes api, WriterCalls calls, Gates gates, EntryStore store, SkippingSchedules skipping) {
    new TenantBacklogs(calls, skipping::lastSkipMicros).register(api);
    new IncidentRoute(api.engine(), calls, store, gates.maintenance()).register(api);
    new TenantMetrics(api.engine(), new Groups(calls)).register(api);
  }

  /** The port that is listened on. */
  public int port() {
    return server.port();
  }

  long requestsOnThreads() {
    return server.requestsOnThreads();
  }

  /** The registered routes. */
  List<HttpServer.Route> routes() {
    return server.routes();
  }

  /** Refuses new requests, so that proxies keep them for the next broker. */
  void refuse() {
    server.refuse();
  }

  @Override
  public void close() {
    server.close();
    closers.forEach(Runnable::run);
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
