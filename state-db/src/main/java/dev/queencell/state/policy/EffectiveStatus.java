package dev.queencell.state.policy;

import java.util.Locale;

/**
 * The access that results from a tenant's status and its cluster's status: the more restrictive one
 * applies. A cluster is a tenant's set of queues.
 */
public enum EffectiveStatus {
  /** All requests are allowed. */
  ACTIVE,
  /** Consuming and reading are allowed, pushes are not. */
  PUSH_BLOCKED,
  /** No request is allowed. */
  SUSPENDED;

  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Merges the two; an unknown status counts as suspended. */
  public static EffectiveStatus of(String tenantStatus, String clusterStatus) {
    var tenant = allowed(tenantStatus, "grace");
    var cluster = allowed(clusterStatus, "push_blocked");
    return tenant.compareTo(cluster) >= 0 ? tenant : cluster;
  }

  private static EffectiveStatus allowed(String status, String pushBlocked) {
    if ("active".equals(status)) {
      return ACTIVE;
    }
    return pushBlocked.equals(status) ? PUSH_BLOCKED : SUSPENDED;
  }
}
