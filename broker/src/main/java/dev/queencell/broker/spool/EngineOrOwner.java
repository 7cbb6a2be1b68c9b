package dev.queencell.broker.spool;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Where the pushes that were buffered on disk during an outage are replayed to: this broker's queue
 * engine while it owns the database, or the owning broker over HTTP while this one is a standby. So
 * a broker that loses ownership still delivers the pushes that it has confirmed.
 */
record EngineOrOwner(Engine engine, OwnerClient owner, BooleanSupplier paused)
    implements Replay.Destination {
  @Override
  public boolean open() {
    return switch (engine.role()) {
      case OWNER -> !paused.getAsBoolean();
      case STANDBY -> engine.ownerUrl() != null && !paused.getAsBoolean();
      case LOADING -> false;
    };
  }

  private List<PushOutcome> push(UUID tenant, List<PushItem> items) {
    var url = engine.role() == Engine.Role.STANDBY ? engine.ownerUrl() : null;
    return url == null ? engine.push(tenant, items) : owner.push(url, tenant, items);
  }

  @Override
  public Supplier<List<PushOutcome>> begin(UUID tenant, List<PushItem> items) {
    if (engine.role() != Engine.Role.OWNER) {
      return () -> push(tenant, items);
    }
    try {
      var outcomes = engine.startPush(tenant, items, QueueCaps.NONE);
      return () -> EngineResults.await(outcomes);
    } catch (RuntimeException e) {
      return () -> {
        throw e;
      };
    }
  }

  @Override
  public void together(Runnable beginning) {
    var endBurst = engine.burst();
    try {
      beginning.run();
    } finally {
      endBurst.run();
    }
  }
}
