package dev.queencell.proxy.inventory;

import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.upstream.CellBrokers;

/**
 * The brokers of one cell and their credential; the key by which clusters are grouped for batched
 * inventory calls.
 *
 * @param authorization the header for the brokers, or null
 */
record Cell(CellBrokers brokers, String authorization) {
  static Cell of(ClusterView cluster) {
    return new Cell(cluster.brokers(), cluster.cellAuthorization());
  }

  @Override
  public String toString() {
    return "Cell" + brokers.all();
  }
}
