package dev.queencell.proxy.directory;

/**
 * Whether a cluster (a tenant's set of queues) is active, may only consume, or is suspended;
 * combines the cluster's own status with its tenant's.
 */
public enum ClusterStatus {
  ACTIVE,
  PUSH_BLOCKED,
  SUSPENDED;

  /** An unknown status counts as suspended. */
  static ClusterStatus of(String wireName) {
    return switch (wireName) {
      case "active" -> ACTIVE;
      case "push_blocked" -> PUSH_BLOCKED;
      case null, default -> SUSPENDED;
    };
  }
}
