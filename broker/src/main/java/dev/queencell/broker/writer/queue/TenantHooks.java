package dev.queencell.broker.writer.queue;

import dev.queencell.broker.store.TenantSummary;
import java.util.Collection;
import java.util.UUID;

/** Lets a feature keep its work on time while a tenant's queues are not in memory. */
public interface TenantHooks {
  /** When some queues that leave memory next have such work; {@code Long.MAX_VALUE} for never. */
  long wakeMicros(Collection<Queue> leaving);

  /** Notes that a tenant has no queue in memory; a null summary for one without queues. */
  void unloaded(UUID tenant, TenantSummary summary);

  /** Notes that a tenant's queues have come into memory. */
  void loaded(UUID tenant);
}
