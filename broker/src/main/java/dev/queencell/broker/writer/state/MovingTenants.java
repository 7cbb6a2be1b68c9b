package dev.queencell.broker.writer.state;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.journal.Snapshot;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** The tenants that a term does not serve because they move or have moved. Thread-safe. */
public final class MovingTenants {
  /** True for a tenant that is gone for good. */
  private final Map<UUID, Boolean> shut = new ConcurrentHashMap<>();

  /** Loads the moving tenants, before the term serves. */
  public void load(Snapshot snapshot) throws SQLException {
    snapshot.movingTenants().forEach(row -> shut(row.tenant(), row.gone()));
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
}
