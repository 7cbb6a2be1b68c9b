package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.TenantSummary;
import java.util.Collection;
import java.util.UUID;

/** Lets a feature, such as calls of HTTP endpoints, stay on time while a tenant is unloaded. */
public interface TenantHooks {
  /** When the feature next needs queues that are being unloaded; {@code Long.MAX_VALUE}: never. */
  long wakeMicros(Collection<Queue> leaving);

  /** Notes that only a tenant's summary is left in memory; null for a tenant without queues. */
  void unloaded(UUID tenant, TenantSummary summary);

  void loaded(UUID tenant);
}
