package dev.queencell.state.control;

import java.util.UUID;

/** A row about one cluster, with the names that the audit trail and the change feed need. */
public interface ClusterRow {
  UUID id();

  String slug();

  UUID tenantId();
}
