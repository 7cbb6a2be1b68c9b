package dev.queencell.broker;

import dev.queencell.broker.api.deadletters.DeadLetterRoutes;
import dev.queencell.broker.api.deadletters.DeadLetters;
import dev.queencell.broker.api.deadletters.ReplayRoutes;
import dev.queencell.broker.api.deadletters.ReplayRunner;
import dev.queencell.broker.api.groups.BacklogSeries;
import dev.queencell.broker.api.groups.GroupRoutes;
import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.groups.InterventionRoutes;
import dev.queencell.broker.api.groups.TenantBacklogs;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.HttpCounters;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.message.MessageRoutes;
import dev.queencell.broker.api.message.PopRoute;
import dev.queencell.broker.api.message.Pops;
import dev.queencell.broker.api.message.PushRoute;
import dev.queencell.broker.api.message.TransactionParticipants;
import dev.queencell.broker.api.message.TransactionRoutes;
import dev.queencell.broker.api.queues.ConfigureRoute;
import dev.queencell.broker.api.queues.DeletedNames;
import dev.queencell.broker.api.queues.InventoryRoutes;
import dev.queencell.broker.api.queues.QueueRemovals;
import dev.queencell.broker.api.queues.QueueRoutes;
import dev.queencell.broker.api.queues.QueueSchedules;
import dev.queencell.broker.api.system.ApiDocument;
import dev.queencell.broker.api.system.MetricsPages;
import dev.queencell.broker.api.system.SystemRoutes;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.platform.process.BuildIdentity;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import tools.jackson.databind.node.ObjectNode;

/**
 * The routes of the queue service itself, and the parts of it that features build on. It knows no
 * feature.
 */
final class Core implements AutoCloseable {
  /**
   * What the core's routes ask of features.
   *
   * @param entryBytes the size of a tenant's key-value pairs, timers and streams
   * @param lastSkipMicros when each tenant's schedules last skipped a run
   */
  record Hooks(
      TransactionParticipants.Parser kvAndTimers,
      QueueSchedules schedules,
      ToLongFunction<UUID> entryBytes,
      LongFunction<Map<UUID, Long>> lastSkipMicros,
      Supplier<ObjectNode> ephemeralStatus) {}

  final Tenancy tenancy;
  final BodyBudget bodies;
  final Refusals refusals;
  final MetricsPages metrics;
  final Pops pops;
  final QueueRoutes queues;
  final QueueRemovals removals;
  final ReplayRunner replays;

  private final Engine engine;
  private final WriterCalls calls;
  private final Gates gates;
  private final Hooks hooks;
  private final MessageRoutes messages;
  private final TransactionRoutes transactions;

  Core(
      ApiConfig config,
      Engine engine,
      WriterCalls calls,
      Gates gates,
      BuildIdentity build,
      Hooks hooks) {
    this.engine = engine;
    this.calls = calls;
    this.gates = gates;
    this.hooks = hooks;
    var maintenance = gates.maintenance();
    var counters = new HttpCounters();
    var bodyBytes = calls.shares().budget(Part.BODIES, config.bodyBudgetBytes());
    var backlogs = BacklogSeries.writer(calls, maintenance);
    tenancy = new Tenancy(config.tenancyHeader(), calls::admit);
    bodies = new BodyBudget(bodyBytes, config.bodyBytesMax(), tenancy);
    metrics =
        new MetricsPages(engine, build, bodies, counters, gates.pushes(), maintenance, backlogs);
    var forward = new OwnerForward(engine, gates.owner()::ask, bodies, counters);
    refusals = new Refusals(engine, forward, counters);
    pops = new Pops(engine, maintenance, counters);
    var pushRoute = new PushRoute(engine, gates.pushes());
    var popRoute = new PopRoute(pops, gates.cipher(), config, counters);
    messages = new MessageRoutes(engine, pushRoute, popRoute, tenancy, bodies, refusals);
    transactions =
        new TransactionRoutes(
            new TransactionCalls(calls), hooks.kvAndTimers, tenancy, bodies, refusals);
    queues = new QueueRoutes(engine, new QueueCalls(calls), hooks.entryBytes, calls::sumsOf);
    removals =
        new QueueRemovals(engine, new QueueCalls(calls), new DeletedNames(calls), hooks.schedules);
    replays = new ReplayRunner(calls, maintenance);
  }

  /** Routes are tried in this order, so the busiest come first. */
  void register(ApiRoutes api) {
    var maintenance = gates.maintenance();
    messages.register(api.server());
    transactions.register(api.server());
    new ConfigureRoute(engine).register(api);
    queues.register(api);
    removals.register(api);
    new InventoryRoutes(calls, hooks.schedules).register(api);
    new DeadLetterRoutes(new DeadLetters(calls), maintenance, gates.cipher()).register(api);
    new ReplayRoutes(replays).register(api);
    new GroupRoutes(new Groups(calls), new GroupCalls(calls), maintenance).register(api);
    new InterventionRoutes(new GroupCalls(calls)).register(api);
    new TenantBacklogs(calls, hooks.lastSkipMicros).register(api);
    new SystemRoutes(engine, gates.pushes(), maintenance, hooks.ephemeralStatus).register(api);
    new ApiDocument().register(api.server());
    refusals.register(api.server());
  }

  /** The routes that need no thread; {@code keyValues} begins those of key-value calls. */
  AsyncRoutes<AsyncExchange> onSelector(Predicate<AsyncExchange> keyValues) {
    return messages.with(transactions, keyValues);
  }

  @Override
  public void close() {
    pops.close();
    replays.close();
  }
}
