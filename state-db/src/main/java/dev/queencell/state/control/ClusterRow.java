package dev.queencell.state.control;

import java.util.UUID;

/**
 * A database row that refers to one cluster, and provides the identifiers that the audit trail and
 * the change feed need.
 */
public interface ClusterRow {
  UUID id();

  String slug();

  UUID tenantId();
}
