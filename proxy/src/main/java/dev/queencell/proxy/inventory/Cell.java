package dev.queencell.proxy.inventory;

import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.upstream.CellBrokers;

/**
 * The brokers of one cell (an installation of this system) and their credential. The proxy groups
 * tenants by this key, to read the queues and stored bytes of many in one call.
 *
 * @param authorization the header for the brokers, or null
 */
public record Cell(CellBrokers brokers, String authorization) {
  public static Cell of(ClusterView cluster) {
    return new Cell(cluster.brokers(), cluster.cellAuthorization());
  }

  @Override
  public String toString() {
    return "Cell" + brokers.all();
  }
}
