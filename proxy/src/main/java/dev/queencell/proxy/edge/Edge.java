package dev.queencell.proxy.edge;

import static dev.queencell.proxy.heap.ProxyHeapPlan.OWN;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.ConnectionShares;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ChangeFollower;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.UsedKeys;
import dev.queencell.proxy.edge.WindowAccounts.Load;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.limit.ClusterUse;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.limit.TenantHeaders;
import dev.queencell.proxy.limit.Visitors;
import dev.queencell.proxy.meter.Meter;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.upstream.OutageQueue;
import dev.queencell.proxy.upstream.Owners;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;

/**
 * Holds the components that all requests on the proxy's public port share, such as the cache of
 * tenants and API keys, rate limits, usage meter and broker connections, and registers their
 * metrics. Thread-safe.
 */
public final class Edge implements ChangeFollower.Listener {
  private static final int BUSIEST_CLUSTERS = 20;

  public final EdgePolicy policy;
  final StateClient state;
  public final Directory directory;
  final CellUse cell;
  final AsyncClient brokers;
  public final Owners owners;
  public final Meter meter;
  public final EdgeMetrics metrics;
  public final Enforcement enforcement;
  public final LimitNotes notes;
  final Allowance.Rules rules;
  final Gatekeeper gatekeeper;
  public final ParkedPops parkedPops;
  final OutageQueue outageQueue;
  final ConnectionShares connections;
  final Visitors visitors = new Visitors(System::nanoTime);
  final LongAdder heldRefusals = new LongAdder();
  final InFlightWindow window = new InFlightWindow();
  public final BodyMemory memory = new BodyMemory(OWN.bodyBytes(), this::overflowBytes);
  final LongAdder directRequests = new LongAdder();
  final LongAdder lateAcknowledgements = new LongAdder();

  /** The given parts must outlive the listener. */
  public Edge(
      EdgePolicy policy,
      StateClient state,
      Directory directory,
      UsedKeys usedKeys,
      CellUse cell,
      AsyncClient brokers,
      Owners owners,
      Inventory inventory,
      Meter meter,
      Enforcement enforcement,
      EdgeMetrics metrics) {
    this.policy = policy;
    this.state = state;
    this.directory = directory;
    this.cell = cell;
    this.brokers = brokers;
    this.owners = owners;
    this.meter = meter;
    this.metrics = metrics;
    this.enforcement = enforcement;
    notes = new LimitNotes(metrics);
    rules =
        new Allowance.Rules(
            policy.batchItemsMax(), policy.cellParkedMax(), enforcement::isOn, inventory, notes);
    gatekeeper = new Gatekeeper(directory, usedKeys, policy);
    connections = new ConnectionShares(policy.connectionsMax());
    parkedPops = new ParkedPops(gatekeeper);
    // Half of the bodies may wait for a broker, so that those for other brokers are still read.
    outageQueue = new OutageQueue(owners, OWN.bodyBytes() / 2);
    showGauges();
    showBudgets();
    showLoad("requests", "Requests per second", Load::requests);
    showLoad("bytes", "Bytes of requests and responses per second", Load::bytes);
    showLoad("waiting", "Mean number of requests that wait for their turn", Load::waitSeconds);
  }

  @Override
  public void changed(String kind, String clusterId) {
    if (kind.equals("settings") || kind.equals(ALL)) {
      enforcement.read(state::enforce);
    }

    if (!kind.equals("settings")) {
      parkedPops.reauthorize(clusterId);
    }
  }

  /** The address of a request's client, behind the trusted proxies. */
  InetAddress client(ConnectionExchange http) {
    return policy.trustedProxies().client(http.peer(), http.headers());
  }

  /** The headers that identify a cluster and its limits to the broker; cached until they change. */
  TenantHeaders headersOf(ClusterView cluster, ClusterUse use) {
    var known = use.headers;
    boolean isEnforced = enforcement.isOn();
    if (known == null || known.isEnforced() != isEnforced || !known.cluster().equals(cluster)) {
      var ofAll = RequestBytes.encode(head -> writeTenant(cluster, null, head));
      var ofPlan = RequestBytes.encode(head -> writePlan(cluster, head));
      known = new TenantHeaders(cluster, isEnforced, ofAll, ofPlan);
      use.headers = known;
    }
    return known;
  }

  /** Writes the headers for every call, with the encoded grants of an API key or null. */
  void writeTenant(ClusterView cluster, String grants, RequestBytes head) {
    cluster.identify(policy.tenantHeader(), grants, head::header);
    writeLimits(cluster, Use.LIMIT, head);
  }

  private void writePlan(ClusterView cluster, RequestBytes head) {
    head.header(InternalHeader.PLAN.field, cluster.planCode());
    writeLimits(cluster, Use.STORED_LIMIT, head);
    writeLimits(cluster, Use.SHADOW_LIMIT, head);
  }

  /**
   * Writes the cluster's limits of one kind as headers, if they apply in the present enforcement
   * mode.
   */
  public void writeLimits(ClusterView cluster, Use use, RequestBytes head) {
    boolean fitsMode = enforcement.isOn() != (use == Use.SHADOW_LIMIT);
    for (var header : InternalHeader.ALL) {
      if (header.use != use) {
        continue;
      }
      long value = cluster.limits().get(header.limit);
      var type = header.limit.type();
      boolean alwaysRefuses = type == PlanLimit.Type.SIZE || type == PlanLimit.Type.QUOTA;
      if (type == PlanLimit.Type.DEFAULT) {
        head.header(header.field, Math.max(0, value));
      } else if (value != ClusterLimits.UNLIMITED && (fitsMode || alwaysRefuses)) {
        head.header(header.field, value);
      }
    }
  }

  /** Reads the operator's settings again if their last read failed. */
  public void repeatMissedSettings() {
    enforcement.repeatMissedRead(state::enforce);
  }

  private long overflowBytes() {
    return OWN.overflowBytes(connections.use(), directory.clusters(), cell.clusters());
  }

  private void showLoad(String name, String description, ToDoubleFunction<Load> figure) {
    metrics.gauges(
        "load_" + name,
        description + ", of the busiest clusters",
        (series, all) -> {
          for (var load : window.loads(all ? Integer.MAX_VALUE : BUSIEST_CLUSTERS)) {
            var use = cell.ofKnown(load.tenant());
            if (use != null) {
              var of = use.cluster();
              var labels = List.of("cluster", of.slug(), "tenant", of.brokerTenantUuid());
              series.add(figure.applyAsDouble(load), labels);
            }
          }
        });
  }

  private void showBudgets() {
    metrics.budget("heap_bytes", BudgetUse::ofHeap);
    metrics.budget("body_bytes", memory::use);
    metrics.budget("connections", connections::use);
    metrics.budget("parked_pops", () -> new BudgetUse(cell.parked(), policy.cellParkedMax()));
    metrics.budget("broker_calls", window::callUse);
    metrics.budget("broker_waits", outageQueue::requestUse);
    metrics.budget("broker_wait_bytes", outageQueue::byteUse);
    metrics.budget("known_clusters", directory::clusterUse);
    metrics.budget("known_keys", directory::keyUse);
    metrics.budget("usage_batches", meter::spoolUse);
  }

  private void showGauges() {
    metrics.gauge("connections", "Open connections of clients", connections::open);
    metrics.gauge(
        "connections_max", "Maximum number of client connections", connections::connectionsMax);
    metrics.gauge("connections_closed", "Connections closed to free capacity", connections::closed);
    metrics.gauge("refusals_held", "Refusals whose response was delayed", heldRefusals::sum);
    metrics.gauge(
        "calls_running",
        "Requests in flight at a broker, without long polls",
        () -> window.callUse().used());
    metrics.gauge("calls_waiting", "Requests waiting for their turn", window::waiting);
    metrics.gauge(
        "direct_requests", "Requests served without a thread of their own", directRequests::sum);
    metrics.gauge("body_free_bytes", "Free memory for request bodies", memory::freeBytes);
    metrics.gauge(
        "late_acknowledgements",
        "Acknowledgements carried out after their clients had given up",
        lateAcknowledgements::sum);
    metrics.gauge(
        "broker_waits", "Requests waiting for an unavailable broker", outageQueue::waiting);
    metrics.gauge(
        "broker_wait_bytes",
        "Memory held by requests waiting for a broker",
        () -> outageQueue.byteUse().used());
    metrics.gauge(
        "broker_waits_ended", "Requests forwarded after waiting for a broker", outageQueue::wentOn);
    metrics.gauge(
        "broker_waits_late", "Requests that timed out waiting for a broker", outageQueue::gaveUp);
    metrics.gauge(
        "broker_waits_refused",
        "Requests refused because too many were waiting for a broker",
        outageQueue::refused);
    metrics.gauge("parked_pops", "Long polls waiting at a broker", cell::parked);
    metrics.gauge("clusters_in_use", "Clusters with limits in memory", cell::clusters);
    metrics.gauge("clusters_known", "Clusters cached", directory::clusters);
    metrics.gauge("keys_known", "API keys cached", directory::keys);
    metrics.gauge(
        "broker_connections_in_use",
        "Broker connections with a request in flight",
        brokers::connectionsInUse);
    metrics.gauge("broker_connections_idle", "Idle broker connections", brokers::connectionsIdle);
    metrics.gauge("broker_repeats", "Reads that were retried", brokers::repeats);
    metrics.gauge("state_requests", "Requests to the tenant-state service", state::requests);
    metrics.gauge(
        "state_requests_failed",
        "Requests to the tenant-state service that got no response",
        state::requestsFailed);
    metrics.gauge("enforce", "1 while plan limits are enforced", () -> enforcement.isOn() ? 1 : 0);
    metrics.gauge(
        "usage_batches_waiting", "Usage batches waiting to be sent", () -> meter.spoolUse().used());
    metrics.gauge(
        "usage_batches_taken",
        "Usage batches that the tenant-state service accepted",
        meter::taken);
    metrics.gauge(
        "usage_batches_rejected",
        "Usage batches set aside on disk and not billed",
        meter::rejected);
    metrics.gauge("usage_messages_lost", "Messages missing from the usage records", meter::lost);
  }
}
