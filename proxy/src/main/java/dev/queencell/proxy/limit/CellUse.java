package dev.queencell.proxy.limit;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.proxy.directory.ClusterView;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The registry of the rate-limit state ({@link ClusterUse}) of every active cluster (a tenant's set
 * of queues), and the count of all their long polls. A cluster that was idle for ten minutes is
 * evicted, unless it has long polls or its request or message bucket is not yet full: eviction must
 * not give it extra tokens.
 *
 * <p>Thread-safe.
 */
public final class CellUse {
  private static final long IDLE_NS = TimeUnit.MINUTES.toNanos(10);
  private static final long SWEEP_INTERVAL_NS = TimeUnit.MINUTES.toNanos(2);

  final LongSupplier clock;
  final AtomicInteger parked = new AtomicInteger();
  final AtomicInteger over = new AtomicInteger();
  private final ConcurrentMap<String, ClusterUse> clusters = new ConcurrentHashMap<>();
  private final SharedLimits shared;
  private final AtomicLong lastSweepNs;

  /**
   * @param shared where several proxies share their limits, or null when this one is always alone
   */
  public CellUse(LongSupplier clock, SharedLimits shared) {
    this.clock = clock;
    this.shared = shared;
    this.lastSweepNs = new AtomicLong(clock.getAsLong());
  }

  /** The usage of a cluster, with its buckets updated to the current limits. */
  public ClusterUse of(ClusterView cluster) {
    sweepNowAndThen();
    var use = clusters.get(cluster.id());
    if (use == null) {
      use = clusters.computeIfAbsent(cluster.id(), _ -> new ClusterUse(cluster, this));
    }
    use.use(cluster);
    return use;
  }

  /** True when taking a token may have to wait for the tenant state. */
  public boolean mayBlock(ClusterView cluster) {
    var limits = cluster.limits();
    return proxies() > 1
        && (limits.has(PlanLimit.MAX_REQ_PER_SEC) || limits.has(PlanLimit.MAX_MSGS_PER_SEC));
  }

  /** The cached usage of a cluster, or null. */
  public ClusterUse ofKnown(String clusterId) {
    return clusters.get(clusterId);
  }

  /** The clusters in use, each as it was last seen. */
  public List<ClusterView> inUse() {
    return clusters.values().stream().map(ClusterUse::cluster).toList();
  }

  /** Parked pops of the whole cell, also those that shadow mode let in over a cap. */
  public int parked() {
    return parked.get() + over.get();
  }

  /** The number of clusters whose usage is cached. */
  public int clusters() {
    return clusters.size();
  }

  /** This proxy's part of a rate. */
  Limit.Rate ownPart(Limit.Rate rate) {
    return shared == null ? rate : shared.share(rate);
  }

  int proxies() {
    return shared == null ? 1 : shared.proxies();
  }

  Limit newSharedLimit(String clusterId, String bucket, Limit.Rate rate) {
    return new SharedLimit(shared, clock, clusterId, bucket, rate);
  }

  private void sweepNowAndThen() {
    long now = clock.getAsLong();
    long last = lastSweepNs.get();
    if (now - last >= SWEEP_INTERVAL_NS && lastSweepNs.compareAndSet(last, now)) {
      clusters.values().removeIf(use -> now - use.lastUsedNs() >= IDLE_NS && use.isAtRest());
    }
  }
}
