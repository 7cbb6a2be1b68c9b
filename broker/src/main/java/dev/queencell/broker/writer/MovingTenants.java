package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The tenants that a term does not serve because they move or have moved, and the ids that the
 * partitions of arrived tenants had in their former cells. Thread-safe.
 */
public final class MovingTenants {
  private static final Statements SQL = Statements.beside(MovingTenants.class);

  private record Former(UUID tenant, PartitionId id) {}

  /** True for a tenant that is gone for good. */
  private final Map<UUID, Boolean> shut = new ConcurrentHashMap<>();

  private final Map<Former, PartitionId> partitions = new ConcurrentHashMap<>();

  /** Reads both, before the term serves. */
  public void load(Connection connection) throws SQLException {
    var tx = new Tx(connection, SQL);
    tx.visit("moving/shut", row -> shut(row.getObject(1, UUID.class), row.getBoolean(2)));
    tx.visit("moving/former_partitions", this::addFormer);
  }

  private void addFormer(ResultSet row) throws SQLException {
    partitions.put(
        new Former(row.getObject(1, UUID.class), PartitionId.of(row.getObject(2, UUID.class))),
        PartitionId.of(row.getObject(3, UUID.class)));
  }

  void shut(UUID tenant, boolean gone) {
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
