package dev.queencell.proxy.inventory;

import dev.queencell.http.Housekeeping;
import dev.queencell.http.Json;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterStatus;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.QuotaUse;
import dev.queencell.proxy.directory.StateAwayException;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.limit.StorageUse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks, once an interval, at what each cluster with a cap on storage, queues or partitions has at
 * its broker, one cluster after the other. What it finds corrects what this process counted and is
 * told to the tenant state, which decides on the storage block for all proxies. While the tenant
 * state is away only the clusters in use here are looked at, and the block is this process's own
 * judgement. A broker that can't be reached or gives no usable answer changes nothing.
 */
public final class Reconciler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);
  private static final int QUEUES_MAX = 10_000;

  private final StateClient state;
  private final Inventory inventory;
  private final CellUse cell;
  private final AtomicLong rounds = new AtomicLong();
  private final Housekeeping looking = new Housekeeping("reconciler");
  private volatile List<QuotaUse> quotas = List.of();

  public Reconciler(StateClient state, Inventory inventory, CellUse cell, long intervalMs) {
    this.state = state;
    this.inventory = inventory;
    this.cell = cell;
    // Proxies that start together need not ask together.
    long pauseMs = intervalMs - ThreadLocalRandom.current().nextLong(intervalMs / 10 + 1);
    looking.every("reconcile", pauseMs, pauseMs, this::round);
  }

  /** Times that all clusters were looked at. */
  public long rounds() {
    return rounds.get();
  }

  /** The use of all clusters' quotas, as of the last round that the tenant state answered. */
  public List<QuotaUse> quotas() {
    return quotas;
  }

  @Override
  public void close() {
    looking.close();
  }

  private void round() {
    try {
      for (var cluster : clusters()) {
        if (Thread.currentThread().isInterrupted()) {
          return;
        }
        reconcile(cluster);
      }
    } catch (RuntimeException e) {
      LOG.error("a round over the clusters broke off", e);
    }
    rounds.incrementAndGet();
  }

  private List<ClusterView> clusters() {
    var all = new ArrayList<ClusterView>();
    try {
      var used = new ArrayList<QuotaUse>();
      var after = "";
      while (after != null) {
        var page = state.clusters(after);
        all.addAll(page.clusters());
        used.addAll(page.quotas());
        after = page.nextAfter();
      }
      quotas = used;
      return all;
    } catch (StateAwayException e) {
      LOG.debug("looking at the clusters in use only: {}", e.getMessage());
      return cell.inUse();
    }
  }

  private void reconcile(ClusterView cluster) {
    var limits = cluster.limits();
    boolean capped = limits.retainedBytes() != ClusterLimits.UNLIMITED || limits.capsQueues();
    if (capped && cluster.status() != ClusterStatus.SUSPENDED) {
      inventory.queues(cluster).ifPresent(found -> tell(cluster, found));
    }
  }

  private void tell(ClusterView cluster, Inventory.Queues found) {
    var use = cell.ofKnown(cluster.id());
    if (use != null) {
      use.take(found);
    }
    Long retainedBytes = found.retainedBytes() == StorageUse.UNKNOWN ? null : found.retainedBytes();
    var body = Json.object().put("retained_bytes", retainedBytes);
    body.put("complete", found.partitionsByQueue().size() <= QUEUES_MAX);
    var list = body.putArray("queues");
    found.partitionsByQueue().entrySet().stream()
        .limit(QUEUES_MAX)
        .forEach(
            queue ->
                list.addObject().put("name", queue.getKey()).put("partitions", queue.getValue()));
    try {
      state.require("PUT", "/api/edge/clusters/" + cluster.id() + "/inventory", body);
    } catch (StateAwayException e) {
      LOG.debug("the inventory of {} is told next time: {}", cluster.slug(), e.getMessage());
    }
  }
}
