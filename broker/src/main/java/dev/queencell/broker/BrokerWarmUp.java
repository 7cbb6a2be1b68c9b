package dev.queencell.broker;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.NamedPaths;
import dev.queencell.api.warmup.SampleTraffic;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.HttpCounters;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.message.MessageRoutes;
import dev.queencell.broker.api.message.PopRoute;
import dev.queencell.broker.api.message.Pops;
import dev.queencell.broker.api.message.PushRoute;
import dev.queencell.broker.api.message.TransactionRoutes;
import dev.queencell.broker.api.queues.ConfigureRoute;
import dev.queencell.broker.api.queues.QueueRoutes;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.kv.KvRoutes;
import dev.queencell.broker.features.sqs.Actions;
import dev.queencell.broker.features.sqs.SqsFront;
import dev.queencell.broker.features.timers.Schedules;
import dev.queencell.broker.features.timers.TimerRoutes;
import dev.queencell.broker.features.transactions.KvAndTimers;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.Ownership;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.broker.writer.TermRunner;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.Settings;
import io.javalin.config.RoutesConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Warms up the broker's JIT compiler by sending sample traffic to a second HTTP server on loopback,
 * which has its own queue engine, counters and temporary tables. The real code runs from the socket
 * to PostgreSQL, but leaves no row and no metric behind.
 */
record BrokerWarmUp(BrokerConfig config, Gates gates, SampleTraffic.Plan plan)
    implements WarmUp.Workload, SampleTraffic.Credentials {
  /** Random, so that no stored tenant has the id of a sample tenant. */
  private static final long TENANT_PREFIX = UUID.randomUUID().getMostSignificantBits();

  private static final int MEMORY_BYTES = 8 * 1024 * 1024;

  /**
   * The first JIT compiler takes a method after some hundred calls. On few CPUs the optimising one
   * takes it after 15,000, and needs some rounds more to catch up.
   */
  static final SampleTraffic.Plan PLAN = new SampleTraffic.Plan(2_000, 16_000);

  @Override
  public int rounds() {
    return plan.rounds();
  }

  @Override
  public int run(BooleanSupplier goesOn) throws Exception {
    if (gates.maintenance().popPaused()
        || gates.maintenance().pushPaused()
        || config.engine().database().disk().marksPassed() > 1) {
      return 0;
    }
    var scratch =
        new EngineConfig(
            config.engine().database(),
            "",
            false,
            MEMORY_BYTES,
            MEMORY_BYTES,
            PayloadCipher.NONE,
            RetentionConfig.DEFAULTS,
            CommitWatch.NONE,
            HttpServer::together,
            new PaceConfig(0.5, 1, 0, 0),
            config.engine().targetBackoff(),
            new Shares(Shares.RESPONSE_BYTES),
            Host.system());
    var ownership = new Ownership(scratch.clock());
    try (var _ = TermRunner.serveScratch(ownership, scratch);
        var engine = OwnerEngine.serving(ownership, scratch)) {
      return serve(engine, goesOn);
    }
  }

  private int serve(OwnerEngine engine, BooleanSupplier goesOn)
      throws InterruptedException, ExecutionException {
    var tenancy = new Tenancy(true, engine.calls()::admit);
    var bodies = new BodyBudget(() -> MEMORY_BYTES, MEMORY_BYTES, tenancy);
    var counters = new HttpCounters();
    var refusals =
        new Refusals(
            engine, new OwnerForward(engine, gates.owner()::ask, bodies, counters), counters);
    var pushRoute = new PushRoute(engine, new Pushes(engine, null, () -> false, gates.owner(), 0));
    var pops = new Pops(engine, gates.maintenance(), counters);
    var popRoute = new PopRoute(pops, PayloadCipher.NONE, config.api(), counters);
    var messages = new MessageRoutes(engine, pushRoute, popRoute, tenancy, bodies, refusals);
    var store = new EntryStore(engine.calls(), PayloadCipher.NONE);
    var actions =
        new Actions(
            engine,
            new SqsCalls(engine.calls()),
            pops,
            new Schedules(store),
            gates.maintenance(),
            PayloadCipher.NONE);
    var noTokens = new AccessControl(AuthSettings.read(new Settings(Map.of())));
    var sqs = new SqsFront(engine, actions, noTokens, tenancy, bodies, refusals);
    var transactions =
        new TransactionRoutes(
            new TransactionCalls(engine.calls()),
            KvAndTimers.parser(store, gates.maintenance()),
            tenancy,
            bodies,
            refusals);
    var keyValues =
        new KvRoutes(
            store,
            tenancy,
            bodies,
            refusals,
            gates.maintenance(),
            new Meters(new SimpleMeterRegistry()));
    var async = sqs.beside(messages.with(transactions, keyValues::begin));
    var client = new AsyncClient(true);
    Consumer<RoutesConfig> management =
        routes -> {
          sqs.register(routes);
          var api = new ApiRoutes(routes, engine, tenancy, bodies);
          transactions.register(routes);
          keyValues.register(api);
          new TimerRoutes(store, gates.maintenance()).register(api);
          new ConfigureRoute(engine).register(api);
          new QueueRoutes(engine, new QueueCalls(engine.calls()), _ -> 0, engine.calls()::sumsOf)
              .register(api);
        };
    try (pops;
        actions;
        var server =
            HttpServer.start(
                Listener.on(SampleTraffic.HOST, 0),
                0,
                management,
                new HttpServer.Async(async, async, client),
                NamedPaths::whole)) {
      return new SampleTraffic(client, server.port(), this).run(plan, goesOn);
    }
  }

  @Override
  public String ofSqsCall(String host, String target, String body) {
    return ofTenant(0);
  }

  @Override
  public String ofTenant(int tenant) {
    var lines = new StringBuilder("x-queen-tenant: " + new UUID(TENANT_PREFIX, tenant) + "\r\n");
    lines.append(PlanHeaders.CODE).append(": sample\r\n");
    // The writer stores a default retention other than 0, which its read-only session refuses.
    lines.append(PlanHeaders.DEFAULT_RETENTION_SECONDS).append(": 0\r\n");
    for (var limit :
        List.of(PlanHeaders.GROUPS_MAX, PlanHeaders.PARTITIONS_MAX, PlanHeaders.QUEUES_MAX)) {
      lines.append(limit).append(": 100000000\r\n");
    }
    lines.append(PlanHeaders.RETAINED_BYTES_MAX).append(": 100000000000\r\n");
    return lines.toString();
  }
}
