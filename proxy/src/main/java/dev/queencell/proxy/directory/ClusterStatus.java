package dev.queencell.proxy.directory;

/**
 * Whether a cluster (a tenant's set of queues) is active, may only consume, or is suspended;
 * combines the cluster's own status with its tenant's.
 */
public enum ClusterStatus {
  ACTIVE,
  PUSH_BLOCKED,
  SUSPENDED,
  /** This installation is a rehearsal, and the cluster is on another one. */
  OUT_OF_REACH;

  /** Whether any call may go to the cluster's broker. */
  public boolean isServed() {
    return this == ACTIVE || this == PUSH_BLOCKED;
  }

  /** An unknown status counts as suspended. */
  static ClusterStatus of(String wireName) {
    return switch (wireName) {
      case "active" -> ACTIVE;
      case "push_blocked" -> PUSH_BLOCKED;
      case null, default -> SUSPENDED;
    };
  }
}
