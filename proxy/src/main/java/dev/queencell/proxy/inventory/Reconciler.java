package dev.queencell.proxy.inventory;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.proxy.directory.CacheMissException;
import dev.queencell.proxy.directory.ChangeFollower;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.QuotaUse;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.StateUnavailableException;
import dev.queencell.proxy.inventory.BrokerInventory.Queues;
import dev.queencell.proxy.limit.CellUse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically reads from each active broker the inventories (queues and stored bytes) that have
 * changed, and reports them to the tenant-state service, for bills, emails and the console. A
 * cluster (a tenant's set of queues) is also read after a start, when its plan or status has
 * changed, and when its last report did not arrive. Any other cluster costs no call.
 *
 * <p>Scheduled messages are created without a request that the proxy could refuse or bill. So the
 * inventory call also sends the broker whether the cluster is blocked, and returns the count of its
 * scheduled runs. A cluster whose block begins or ends is read within a second.
 *
 * <p>Only the broker knows whether a cluster's storage is full, and somebody is waiting to see that
 * end. So a full cluster is read within a second of a change, and every few seconds while in use.
 *
 * <p>An unreachable broker or an unusable response changes nothing. If a broker can't list the
 * changes, each cluster with a cap on storage, queues or partitions is read.
 */
public final class Reconciler implements ChangeFollower.Listener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

  /** A pause between two batches is so many times as long as the batch took, up to a second. */
  private static final long PAUSE_FACTOR = 15;

  private static final long PAUSE_MS_MAX = 1_000;
  private static final long CHANGES_PAUSE_MS = 1_000;
  private static final long FULL_PAUSE_MS = 3_000;

  /** After a start of broker or proxy, the idle clusters are read over so many rounds. */
  private static final int IDLE_ROUNDS = 5;

  private final StateClient state;
  private final Directory directory;
  private final BrokerInventory inventory;
  private final CellUse use;
  private final AtomicLong rounds = new AtomicLong();
  private final Housekeeping housekeeping = new Housekeeping("reconciler");
  private volatile List<QuotaUse> quotas = List.of();

  /** The ids of the clusters that have changed since their blocks were last compared. */
  private final Set<String> changedIds = ConcurrentHashMap.newKeySet();

  // Used by the rounds alone.
  private final Map<Cell, String> cursors = new HashMap<>();

  /** By id, the clusters whose last report is still true, with their terms of that time. */
  private final Map<String, ClusterView> reported = new HashMap<>();

  public Reconciler(
      StateClient state,
      Directory directory,
      BrokerInventory inventory,
      CellUse use,
      long intervalMs) {
    this.state = state;
    this.directory = directory;
    this.inventory = inventory;
    this.use = use;
    // Jitter, so that proxies that start together don't call together.
    long pauseMs = intervalMs - ThreadLocalRandom.current().nextLong(intervalMs / 10 + 1);
    housekeeping.every("reconcile", pauseMs, pauseMs, this::round);
    housekeeping.every("send push blocks", CHANGES_PAUSE_MS, CHANGES_PAUSE_MS, this::sendBlocks);
    housekeeping.every("read full clusters", FULL_PAUSE_MS, FULL_PAUSE_MS, this::readFull);
  }

  @Override
  public void changed(String kind, String clusterId) {
    if (kind.equals("cluster")) {
      changedIds.add(clusterId);
    }
  }

  /** Rounds so far. */
  public long rounds() {
    return rounds.get();
  }

  /** The fullest quotas, as of the last round in which the tenant state responded. */
  public List<QuotaUse> quotas() {
    return quotas;
  }

  /** The quotas of every cluster; only the fullest while the tenant state is unavailable. */
  public List<QuotaUse> allQuotas() {
    try {
      return state.allQuotas();
    } catch (StateUnavailableException e) {
      return quotas;
    }
  }

  @Override
  public void close() {
    housekeeping.close();
  }

  private void round() {
    try {
      var clusters = new HashMap<String, ClusterView>();
      use.inUse().forEach(cluster -> clusters.put(cluster.id(), cluster));
      directory.allClusters().forEach(cluster -> clusters.put(cluster.id(), cluster));
      var byCell = clusters.values().stream().collect(Collectors.groupingBy(Cell::of));
      reported.keySet().retainAll(clusters.keySet());
      cursors.keySet().retainAll(byCell.keySet());
      byCell.forEach(this::reconcile);
      quotas = state.fullestQuotas();
    } catch (StateUnavailableException e) {
      LOG.debug("can't read quota usage, will retry: {}", e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("a reconciliation pass over the clusters failed", e);
    }
    rounds.incrementAndGet();
  }

  private void reconcile(Cell cell, List<ClusterView> clusters) {
    try {
      var changes = inventory.changes(cell, cursors.get(cell)).orElse(null);
      if (changes == null) {
        read(cell, clusters.stream().filter(Reconciler::isCapped), false);
        return;
      }
      var due = new ArrayList<ClusterView>();
      var idle = new ArrayList<ClusterView>();
      for (var cluster : clusters) {
        boolean hasChanged = changes.tenants().contains(cluster.brokerTenantUuid());
        if (hasChanged || changes.reset()) {
          reported.remove(cluster.id());
        }
        if (!cluster.equals(reported.get(cluster.id()))) {
          boolean isKnown = use.ofKnown(cluster.id()) != null || reported.containsKey(cluster.id());
          boolean isBlocked = BrokerInventory.isBlocked(cluster) || cluster.isStorageFull();
          (hasChanged || isKnown || isBlocked ? due : idle).add(cluster);
        }
      }
      cursors.put(cell, changes.next());
      int idleMax = BrokerInventory.BATCH_MAX + clusters.size() / IDLE_ROUNDS;
      read(cell, Stream.concat(due.stream(), idle.stream().limit(idleMax)), true);
    } catch (IOException e) {
      LOG.debug("can't read the inventories of {}: {}", cell, e.toString());
    }
  }

  /**
   * @param together the broker offers the call for many clusters
   */
  private void read(Cell cell, Stream<ClusterView> due, boolean together) throws IOException {
    long pauseMs = 0;
    for (var batch : due.gather(Gatherers.windowFixed(BrokerInventory.BATCH_MAX)).toList()) {
      if (!Interrupts.sleep(pauseMs)) {
        return;
      }
      long beganNs = System.nanoTime();
      take(together ? inventory.ofAll(cell, batch) : oneByOne(batch));
      long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
      pauseMs = Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * tookMs);
    }
  }

  /** Reads the changed clusters whose block has begun or ended, or may have ended. */
  private void sendBlocks() {
    var ids = List.copyOf(changedIds);
    ids.forEach(changedIds::remove);
    readAhead(
        ids.stream().flatMap(this::held).filter(one -> one.isStorageFull() || hasUnsentBlock(one)));
  }

  private boolean hasUnsentBlock(ClusterView cluster) {
    return BrokerInventory.isBlocked(cluster) != wasBlocked(cluster.id())
        && cursors.containsKey(Cell.of(cluster)); // A cursor shows that the broker offers the call.
  }

  /** Reads the clusters in use that are known to be full, or have just been refused for that. */
  private void readFull() {
    var ids = new ArrayList<String>();
    for (var cluster : use.inUse()) {
      var own = use.ofKnown(cluster.id());
      if (own != null && (own.wasRefusedStorage || cluster.isStorageFull())) {
        own.wasRefusedStorage = false;
        ids.add(cluster.id());
      }
    }
    readAhead(ids.stream().flatMap(this::held));
  }

  /** Reads some clusters ahead of the next round, which makes up for what fails here. */
  private void readAhead(Stream<ClusterView> clusters) {
    for (var ofCell : clusters.collect(Collectors.groupingBy(Cell::of)).entrySet()) {
      try {
        read(ofCell.getKey(), ofCell.getValue().stream(), true);
      } catch (IOException e) {
        LOG.debug(
            "can't read blocked clusters of {}, will retry: {}", ofCell.getKey(), e.toString());
      }
    }
  }

  private Stream<ClusterView> held(String id) {
    try {
      return directory.clusterById(id, false).stream();
    } catch (CacheMissException e) {
      return Stream.empty();
    }
  }

  private boolean wasBlocked(String id) {
    return reported.containsKey(id) && BrokerInventory.isBlocked(reported.get(id));
  }

  private static boolean isCapped(ClusterView cluster) {
    return cluster.status().isServed()
        && (cluster.limits().has(PlanLimit.MAX_RETAINED_BYTES) || cluster.limits().capsQueues());
  }

  private Map<ClusterView, Queues> oneByOne(List<ClusterView> clusters) {
    var found = new HashMap<ClusterView, Queues>();
    clusters.forEach(one -> inventory.ofOne(one).ifPresent(queues -> found.put(one, queues)));
    return found;
  }

  private void take(Map<ClusterView, Queues> found) {
    try {
      new Reports(state).send(found);
      found.keySet().forEach(cluster -> reported.put(cluster.id(), cluster));
    } catch (StateUnavailableException e) {
      LOG.debug("can't report {} inventories, will retry: {}", found.size(), e.getMessage());
    }
  }
}
