package dev.queencell.broker.writer.state;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.writer.tenant.Tenants;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.ToLongFunction;

/**
 * Applies a tenant's storage quota to the copies that the broker itself makes of stored messages:
 * dead letters, redrives and move tasks. The proxy sees no bytes of these, and can't block them.
 *
 * <p>Consuming goes on under a storage block, so messages may still be given up until the tenant is
 * over its quota by a margin: the quota once more, within bounds.
 */
public final class StorageQuota {
  private static final long MARGIN_BYTES_MIN = 8L << 20;
  private static final long MARGIN_BYTES_MAX = 1L << 30;

  /** A measurement visits all partitions of its tenant, so it is used for this long. */
  private static final long MEASURED_MICROS = 1_000_000;

  private final OpenCommit commit;
  private final Tenants tenants;
  private final ToLongFunction<UUID> storedBytes;
  private final Map<UUID, Long> measured = new HashMap<>();
  private long measuredSinceMicros;

  public StorageQuota(OpenCommit commit, Tenants tenants, ToLongFunction<UUID> storedBytes) {
    this.commit = commit;
    this.tenants = tenants;
    this.storedBytes = storedBytes;
  }

  /** Whether a tenant stores more than its plan allows, so that its move tasks fail. */
  public boolean isOver(UUID tenant) {
    long bytesMax = tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES);
    return bytesMax != TenantLimits.UNLIMITED && bytesOf(tenant) > bytesMax;
  }

  /** Whether a tenant stores so much that no more of its messages may be given up. */
  public boolean isFarOver(UUID tenant) {
    long bytesMax = tenants.limits(tenant).get(PlanLimit.MAX_RETAINED_BYTES);
    return bytesMax != TenantLimits.UNLIMITED
        && bytesOf(tenant) - Math.clamp(bytesMax, MARGIN_BYTES_MIN, MARGIN_BYTES_MAX) > bytesMax;
  }

  /** Counts a copy until the next measurement. */
  public void copied(UUID tenant, long bytes) {
    measured.computeIfPresent(tenant, (_, before) -> before + bytes);
  }

  private long bytesOf(UUID tenant) {
    if (commit.nowMicros() - measuredSinceMicros >= MEASURED_MICROS) {
      measuredSinceMicros = commit.nowMicros();
      measured.clear();
    }
    return measured.computeIfAbsent(tenant, storedBytes::applyAsLong);
  }
}
