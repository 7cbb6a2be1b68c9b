package dev.queencell.broker.share;

import java.util.UUID;
import java.util.function.Supplier;

/**
 * Holds, as a scoped value, the tenant on whose behalf the current thread works. A request's
 * database reads wait for that tenant's fair turn and are charged to it, so no route has to pass
 * the tenant down.
 */
public final class Payer {
  /** The pseudo-tenant of the broker's own work, which is never throttled. */
  public static final UUID BROKER_ITSELF = new UUID(0, 0);

  private static final ScopedValue<UUID> TENANT = ScopedValue.newInstance();

  private Payer() {}

  /** Runs a task on behalf of a tenant. */
  public static <T> T as(UUID tenant, Supplier<T> task) {
    return ScopedValue.where(TENANT, tenant).call(task::get);
  }

  public static UUID tenant() {
    return TENANT.orElse(BROKER_ITSELF);
  }
}
