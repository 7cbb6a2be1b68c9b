package dev.queencell.broker;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.entries.DueEntries;
import dev.queencell.broker.entries.EntryRoutes;
import dev.queencell.broker.entries.EntryStore;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.kv.KvRoutes;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.message.TransactionRoutes;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.streams.StreamRoutes;
import dev.queencell.broker.system.MetricsPages;
import dev.queencell.broker.timers.TimerFiring;
import dev.queencell.broker.timers.TimerRoutes;
import dev.queencell.broker.writer.EntryRemoval;
import dev.queencell.broker.writer.WriterCalls;
import io.javalin.config.RoutesConfig;

/**
 * Key-value state, timers, streams, and the transactions that they ride: their routes and their two
 * threads.
 */
final class StateApi implements AutoCloseable {
  final EntryStore store;

  private final Engine engine;
  private final WriterCalls calls;
  private final Maintenance maintenance;
  private final TimerFiring firing;
  private final DueEntries pruning;

  /** Starts to fire timers and to prune expired keys. */
  StateApi(Engine engine, WriterCalls calls, Gates gates) {
    this.engine = engine;
    this.calls = calls;
    maintenance = gates.maintenance();
    store = new EntryStore(calls, gates.cipher());
    firing = new TimerFiring(calls, gates.cipher(), maintenance);
    pruning =
        new DueEntries(
            calls, EntryKey.Kind.KV, () -> maintenance.paused(Switches.Kind.KV), EntryRemoval::new);
  }

  void register(RoutesConfig routes, Tenancy tenancy, BodyBudget bodies, MetricsPages metrics) {
    new TransactionRoutes(calls, store, tenancy, bodies, maintenance).register(routes);
    metrics.measured(new KvRoutes(engine, store, tenancy, bodies, maintenance)).register(routes);
    new TimerRoutes(engine, store, tenancy, bodies, maintenance).register(routes);
    metrics.measured(new StreamRoutes(calls, store, tenancy, bodies, maintenance)).register(routes);
    metrics.measured(new EntryRoutes(store, tenancy, bodies, maintenance)).register(routes);
    metrics.measured(firing);
  }

  @Override
  public void close() {
    firing.close();
    pruning.close();
  }
}
