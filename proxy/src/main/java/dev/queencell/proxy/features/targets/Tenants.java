package dev.queencell.proxy.features.targets;

import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.inventory.Cell;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * An index of the directory's clusters by the ids that brokers know them by, and of their cells. It
 * is built again only after the directory has changed. Thread-safe.
 */
final class Tenants {
  /** Without the change feed, the directory can't tell whether it has changed. */
  private static final long UNFOLLOWED_NS_MAX = TimeUnit.SECONDS.toNanos(5);

  private record Index(
      Map<UUID, ClusterView> clusters, Set<Cell> cells, long revision, long atNs) {}

  private final Directory directory;
  private volatile Index index;

  Tenants(Directory directory) {
    this.directory = directory;
    this.index = build();
  }

  /** The cluster of a broker's tenant, as it is now. Does not block. */
  Optional<ClusterView> cluster(UUID tenant) {
    return Optional.ofNullable(index.clusters.get(tenant)).map(directory::newest);
  }

  /**
   * Whether the index has a tenant, if need be after a refresh. A full directory changes all the
   * time, so a miss there is left to {@link #load}.
   */
  boolean find(UUID tenant) {
    return index.clusters.containsKey(tenant)
        || (!directory.isFull() && refreshed().clusters.containsKey(tenant));
  }

  /** Brings evicted clusters back into the directory and the index. Blocks. */
  void load(Set<UUID> tenants) {
    directory.loadBrokerTenants(tenants);
    synchronized (this) {
      index = build();
    }
  }

  /** Refreshes the index, and returns the cells that have a cluster. */
  Set<Cell> cells() {
    return refreshed().cells;
  }

  private synchronized Index refreshed() {
    boolean isUnfollowed = index.revision == Directory.NO_REVISION;
    if (index.revision != directory.revision()
        || (isUnfollowed && System.nanoTime() - index.atNs > UNFOLLOWED_NS_MAX)) {
      index = build();
    }
    return index;
  }

  private Index build() {
    long revision = directory.revision();
    var clusters = new HashMap<UUID, ClusterView>();
    // A full directory may have evicted all clusters of a cell, which only its listings bring back.
    var cells = new HashSet<>(index != null && directory.isFull() ? index.cells : Set.<Cell>of());
    directory
        .allClusters()
        .forEach(cluster -> {
          clusters.put(UUID.fromString(cluster.brokerTenantUuid()), cluster);
          cells.add(Cell.of(cluster));
        });
    return new Index(clusters, cells, revision, System.nanoTime());
  }
}
