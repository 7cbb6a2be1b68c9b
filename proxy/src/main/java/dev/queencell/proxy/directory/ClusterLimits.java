package dev.queencell.proxy.directory;

import dev.queencell.api.plan.PlanLimit;
import java.util.Arrays;
import tools.jackson.databind.JsonNode;

/**
 * The effective values of a cluster's plan limits; {@link #UNLIMITED} for a limit that is not set.
 * A cluster is a tenant's set of queues. Immutable.
 */
public final class ClusterLimits {
  public static final long UNLIMITED = -1;

  /** In the order of {@link PlanLimit}. */
  private final long[] values;

  private ClusterLimits(long[] values) {
    this.values = values;
  }

  static ClusterLimits of(JsonNode limits) {
    return new ClusterLimits(
        PlanLimit.columns().stream()
            .map(limits::path)
            .mapToLong(value -> value.isNumber() ? value.longValue() : UNLIMITED)
            .toArray());
  }

  @SuppressWarnings("EnumOrdinal") // An array takes a fraction of a map's memory for each cluster.
  public long get(PlanLimit limit) {
    return values[limit.ordinal()];
  }

  /** Whether the plan sets a limit. */
  public boolean has(PlanLimit limit) {
    return get(limit) != UNLIMITED;
  }

  /** True when the plan caps the number of queues or of their partitions. */
  public boolean capsQueues() {
    return has(PlanLimit.MAX_QUEUES) || has(PlanLimit.MAX_PARTITIONS_PER_QUEUE);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ClusterLimits limits && Arrays.equals(values, limits.values);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(values);
  }
}
