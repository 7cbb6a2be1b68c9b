package dev.queencell.proxy.directory;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Json;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds a plan's limits in the tenant-state service's format. Limits that are not set are
 * unlimited.
 */
public final class TestLimits {
  private final ObjectNode json = Json.object();

  public static TestLimits like(ClusterLimits limits) {
    var copy = new TestLimits();
    for (var limit : PlanLimit.values()) {
      copy.with(limit, limits.get(limit));
    }
    return copy;
  }

  public TestLimits with(PlanLimit limit, long value) {
    json.put(limit.column(), value);
    return this;
  }

  public ClusterLimits build() {
    return ClusterLimits.of(json);
  }
}
