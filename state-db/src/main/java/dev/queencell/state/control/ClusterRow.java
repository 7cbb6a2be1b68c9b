package dev.queencell.state.control;

import java.util.UUID;

/**
 * A database row that refers to one cluster (a tenant's set of queues), and provides the
 * identifiers that the audit trail and the proxies' feed of changes need.
 */
public interface ClusterRow {
  UUID id();

  String slug();

  UUID tenantId();
}
