package dev.queencell.proxy.edge;

import static dev.queencell.proxy.heap.ProxyHeapPlan.OWN;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.http.server.ConnectionShares;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ChangeFollower;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.UsedKeys;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.limit.ClusterUse;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.limit.TenantHeaders;
import dev.queencell.proxy.limit.Visitors;
import dev.queencell.proxy.meter.Meter;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.upstream.Owners;
import dev.queencell.proxy.upstream.WaitingRoom;
import java.net.InetAddress;
import java.util.concurrent.atomic.LongAdder;

/** The parts that all requests of one listener share, and their gauges. Thread-safe. */
public final class Edge implements ChangeFollower.Listener {
  public final EdgePolicy policy;
  final StateClient state;
  public final Directory directory;
  final CellUse cell;
  final AsyncClient brokers;
  final Owners owners;
  public final Meter meter;
  public final EdgeMetrics metrics;
  public final Enforcement enforcement;
  public final LimitNotes notes;
  final Allowance.Rules rules;
  final Gatekeeper gatekeeper;
  public final ParkedPops parkedPops;
  final WaitingRoom room;
  final ConnectionShares connections;
  final Visitors visitors = new Visitors(System::nanoTime);
  final LongAdder heldRefusals = new LongAdder();
  final CallGate gate = new CallGate();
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
    gatekeeper = new Gatekeeper(directory, usedKeys, cell, policy);
    connections = new ConnectionShares(policy.connectionsMax());
    parkedPops = new ParkedPops(gatekeeper);
    // Half of the bodies may wait for a broker, so that those for other brokers are still read.
    room = new WaitingRoom(owners, OWN.bodyBytes() / 2);
    showGauges();
    showBudgets();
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
  InetAddress client(HttpExchange http) {
    return policy.trustedProxies().client(http.peer(), http.headers());
  }

  /** The header lines of a cluster, encoded anew only after a change. */
  TenantHeaders headersOf(ClusterView cluster, ClusterUse use) {
    var known = use.headers;
    boolean isEnforced = enforcement.isOn();
    if (known == null || known.isEnforced() != isEnforced || !known.cluster().equals(cluster)) {
      var ofAll = RequestBytes.encode(head -> tellTenant(cluster, head));
      var ofPlan = RequestBytes.encode(head -> tellPlan(cluster, head));
      known = new TenantHeaders(cluster, isEnforced, ofAll, ofPlan);
      use.headers = known;
    }
    return known;
  }

  private void tellTenant(ClusterView cluster, RequestBytes head) {
    cluster.identify(policy.tenantHeader(), head::header);

    tellLimits(cluster, Use.LIMIT, head);
  }

  private void tellPlan(ClusterView cluster, RequestBytes head) {
    head.header(InternalHeader.PLAN.field, cluster.planCode());
    tellLimits(cluster, Use.STORED_LIMIT, head);
    tellLimits(cluster, Use.SHADOW_LIMIT, head);
  }

  /** Sends those limits of one use that the cluster has, and that apply in the present mode. */
  public void tellLimits(ClusterView cluster, Use use, RequestBytes head) {
    boolean fitsMode = enforcement.isOn() != (use == Use.SHADOW_LIMIT);
    for (var header : InternalHeader.ALL) {
      if (header.use != use) {
        continue;
      }
      long value = cluster.limits().get(header.limit);
      var type = header.limit.type();
      if (type == PlanLimit.Type.DEFAULT) {
        head.header(header.field, Math.max(0, value));
      } else if (value != ClusterLimits.UNLIMITED && (fitsMode || type == PlanLimit.Type.SIZE)) {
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

  private void showBudgets() {
    metrics.budget("heap_bytes", BudgetUse::ofHeap);
    metrics.budget("body_bytes", memory::use);
    metrics.budget("connections", connections::use);
    metrics.budget("parked_pops", () -> new BudgetUse(cell.parked(), policy.cellParkedMax()));
    metrics.budget("broker_calls", gate::use);
    metrics.budget("broker_waits", room::requestUse);
    metrics.budget("broker_wait_bytes", room::byteUse);
    metrics.budget("known_clusters", directory::clusterUse);
    metrics.budget("known_keys", directory::keyUse);
    metrics.budget("usage_batches", meter::spoolUse);
  }

  private void showGauges() {
    metrics.gauge("connections", "Open connections of clients", connections::open);
    metrics.gauge(
        "connections_max", "The most connections there may be", connections::connectionsMax);
    metrics.gauge("connections_closed", "Connections closed to make room", connections::closed);
    metrics.gauge("refusals_held", "Refusals that were answered slowly", heldRefusals::sum);
    metrics.gauge("calls_running", "Calls at a broker, parked pops aside", () -> gate.use().used());
    metrics.gauge("calls_waiting", "Calls that wait for their turn", gate::waiting);
    metrics.gauge("direct_requests", "Requests that took no thread", directRequests::sum);
    metrics.gauge("body_free_bytes", "Memory for bodies that is not taken", memory::freeBytes);
    metrics.gauge(
        "late_acknowledgements",
        "Acknowledgements carried out after their clients had given up",
        lateAcknowledgements::sum);
    metrics.gauge("broker_waits", "Requests that wait for a broker that is away", room::waiting);
    metrics.gauge("broker_wait_bytes", "Memory that they hold", () -> room.byteUse().used());
    metrics.gauge("broker_waits_ended", "Requests that were sent after such a wait", room::wentOn);
    metrics.gauge("broker_waits_late", "Requests that gave up waiting", room::gaveUp);
    metrics.gauge("broker_waits_refused", "Requests for which there was no room", room::refused);
    metrics.gauge("parked_pops", "Pops that wait at a broker", cell::parked);
    metrics.gauge("clusters_in_use", "Clusters with limits in memory", cell::clusters);
    metrics.gauge("clusters_known", "Clusters remembered", directory::clusters);
    metrics.gauge("keys_known", "Keys remembered", directory::keys);
    metrics.gauge(
        "broker_connections_in_use", "Connections with a call", brokers::connectionsInUse);
    metrics.gauge("broker_connections_idle", "Connections kept", brokers::connectionsIdle);
    metrics.gauge("broker_repeats", "Reads that were sent once more", brokers::repeats);
    metrics.gauge("state_requests", "Requests to the tenant state", state::requests);
    metrics.gauge(
        "state_requests_failed", "Of these, those without an answer", state::requestsFailed);
    metrics.gauge("enforce", "1 while limits refuse", () -> enforcement.isOn() ? 1 : 0);
    metrics.gauge(
        "usage_batches_waiting",
        "Usage that waits for the tenant state",
        () -> meter.spoolUse().used());
    metrics.gauge("usage_batches_taken", "Usage that the tenant state took", meter::taken);
    metrics.gauge("usage_batches_rejected", "Usage that is on disk for good", meter::rejected);
    metrics.gauge("usage_messages_lost", "Messages that nobody counts", meter::lost);
  }
}
