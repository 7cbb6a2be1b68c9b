package dev.queencell.broker.writer.state;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.journal.Snapshot;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The tenants that a term does not serve because they move or have moved, and the ids that the
 * partitions of arrived tenants had in their former cells. Thread-safe.
 */
public final class MovingTenants {
  private record Former(UUID tenant, PartitionId id) {}

  /** True for a tenant that is gone for good. */
  private final Map<UUID, Boolean> shut = new ConcurrentHashMap<>();

  private final Map<Former, PartitionId> partitions = new ConcurrentHashMap<>();

  /** Loads the moving tenants and the former ids, before the term serves. */
  public void load(Snapshot snapshot) throws SQLException {
    snapshot.movingTenants().forEach(row -> shut(row.tenant(), row.gone()));
    for (var row : snapshot.formerPartitions()) {
      var former = new Former(row.tenant(), PartitionId.of(row.formerId()));
      partitions.put(former, PartitionId.of(row.partitionId()));
    }
  }

  public void shut(UUID tenant, boolean gone) {
    shut.put(tenant, gone);
  }

  public void open(UUID tenant) {
    shut.remove(tenant);
  }

  /** The refusal of a tenant's work; null for a tenant that is served. */
  public EngineUnavailableException refusal(UUID tenant) {
    var gone = shut.isEmpty() ? null : shut.get(tenant);
    return gone == null ? null : EngineUnavailableException.moving(gone);
  }

  /** The present id of a partition that a client names; null for null. */
  public PartitionId present(UUID tenant, PartitionId named) {
    return partitions.isEmpty() ? named : partitions.getOrDefault(new Former(tenant, named), named);
  }
}
