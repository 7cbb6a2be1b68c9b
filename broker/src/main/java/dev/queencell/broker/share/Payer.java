package dev.queencell.broker.share;

import java.util.UUID;
import java.util.function.Supplier;

/**
 * The tenant for which the current thread works. Every read of the database takes that tenant's
 * turn, however deep in a route it stands, so that no route can forget to name it.
 */
public final class Payer {
  /** Stands for the broker's own work, which is never slowed down. */
  public static final UUID HOUSE = new UUID(0, 0);

  private static final ScopedValue<UUID> TENANT = ScopedValue.newInstance();

  private Payer() {}

  /** Does work on behalf of a tenant. */
  public static <T> T as(UUID tenant, Supplier<T> work) {
    return ScopedValue.where(TENANT, tenant).call(work::get);
  }

  public static UUID tenant() {
    return TENANT.orElse(HOUSE);
  }
}
