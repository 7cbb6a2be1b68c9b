package dev.queencell.proxy;

import com.github.benmanes.caffeine.cache.Ticker;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.server.EarlyAcceptor;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.SeriesText;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.platform.process.DnsCache;
import dev.queencell.platform.process.FatalErrorHandler;
import dev.queencell.platform.process.LogBound;
import dev.queencell.proxy.directory.ChangeFollower;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.LibraryUpload;
import dev.queencell.proxy.directory.Membership;
import dev.queencell.proxy.directory.QuotaUse;
import dev.queencell.proxy.directory.Snapshot;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.UsedKeys;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.EdgeApi;
import dev.queencell.proxy.edge.Enforcement;
import dev.queencell.proxy.features.sqs.SqsFront;
import dev.queencell.proxy.features.targets.Deliverer;
import dev.queencell.proxy.heap.ProxyHeapPlan;
import dev.queencell.proxy.inventory.BrokerInventory;
import dev.queencell.proxy.inventory.Reconciler;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.limit.SharedLimits;
import dev.queencell.proxy.meter.Meter;
import dev.queencell.proxy.meter.StateUsageSink;
import dev.queencell.proxy.metrics.AdminApi;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.proxy.upstream.Owners;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of the proxy: creates and starts its components, and closes them at shutdown. A
 * failed start prints its reason in one line.
 */
public final class ProxyMain implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyMain.class);

  /** What {@link #close()} closes, last started first. */
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  private final ProxyConfig config;

  /** Null for plain HTTP. */
  private Tls tls;

  private ChangeFollower follower;
  private EdgeApi tenants;
  private HttpServer admin;

  private ProxyMain(ProxyConfig config) {
    this.config = config;
  }

  /** Runs until the process is stopped. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) {
    DnsCache.shorten();
    FatalErrorHandler.of("queencell-proxy");
    try {
      var settings = new Settings(System.getenv());
      LogBound.keep(settings);
      var config = ProxyConfig.read(settings);
      System.out.println(settings.describe());
      System.out.println(ProxyHeapPlan.OWN.describe());
      var proxy = start(config);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(proxy::close));
      System.out.printf(
          "metrics on http://%s:%d/metrics/prometheus%n", config.adminHost(), proxy.adminPort());
      System.out.printf(
          "ready on %s://%s:%d%n",
          config.tlsCert() == null ? "http" : "https", config.host(), proxy.port());
    } catch (IllegalStateException e) {
      System.err.println("queencell-proxy: " + e.getMessage());
      System.exit(1);
    }
  }

  static ProxyMain start(ProxyConfig config) {
    var proxy = new ProxyMain(config);
    try {
      proxy.assemble();
      return proxy;
    } catch (RuntimeException e) {
      proxy.close();
      throw e;
    }
  }

  public int port() {
    return tenants.port();
  }

  public int adminPort() {
    return admin.port();
  }

  @Override
  public void close() {
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Exception e) {
        LOG.warn("while stopping: {}", e.toString());
      }
    }
  }

  private void assemble() {
    // First, so that clients see a restart as a wait, not as a refused connection.
    var socket =
        Listener.inherited().orElseGet(() -> opened(Listener.bind(config.host(), config.port())));
    var early = opened(new EarlyAcceptor(socket, config.policy().connectionsMax() / 2));
    var edge = startCore(early);
    BooleanSupplier knowsTenants = () -> follower.wasConnectedWithin(config.known().graceMs());
    var accepted = early.finish();
    int waitingClients = accepted.size();
    // The features: SQS on the tenants' port, and the calls of targets.
    tenants = opened(new EdgeApi(socket, accepted, tls, edge, new SqsFront(edge), knowsTenants));
    if (edge.policy.targets().isOn()) {
      opened(new Deliverer(edge, edge.policy.targets(), tenants.targetRequests()));
    }
    // Last, so that its health response also means that the tenants' port serves.
    startAdminAndWarmUp(edge, waitingClients);
  }

  /** Starts what every request needs: the directory, the limits, the brokers and the meter. */
  private Edge startCore(EarlyAcceptor early) {
    var metrics = opened(new EdgeMetrics());
    var calls = opened(new HttpCalls());
    var policy = config.policy();
    var state = new StateClient(calls, config.state(), config.edgeToken());
    var directory = new Directory(state, config.known(), Ticker.systemTicker());
    var folder = opened(SpoolFolder.take(config.spoolFolder())).path();
    var snapshot = opened(new Snapshot(folder, config.edgeToken(), directory));
    var cell = new CellUse(System::nanoTime, share(state, directory, metrics));
    var targets = policy.targets().mode().name().toLowerCase(Locale.ROOT);
    var membership = new Membership(folder, policy.enforce(), targets);
    // With connections of its own: a revocation never queues behind other calls.
    var feed = new StateClient(opened(new HttpCalls()), state);
    follower = opened(new ChangeFollower(feed, directory, membership));
    var usedKeys = opened(new UsedKeys(state));
    opened(new LibraryUpload(new StateClient(calls, config.state(), config.edgeToken())));
    var brokers = new AsyncClient(config.links());
    var owners = opened(new Owners(calls, gone -> brokers.breakOff(gone.host(), gone.port())));
    var inventory = new BrokerInventory(calls, owners, policy.tenantHeader());
    var meter =
        opened(
            new Meter(
                folder,
                new StateUsageSink(state),
                InstantSource.system(),
                config.meterFlushMs(),
                config.batchRows(),
                config.drainMs()));
    tls = config.tlsCert() == null ? null : opened(config.openTls());
    var edge =
        new Edge(
            tls == null ? policy : policy.within(tls.openableConnections(policy.connectionsMax())),
            state,
            directory,
            usedKeys,
            cell,
            brokers,
            owners,
            inventory,
            meter,
            new Enforcement(policy.enforce()),
            metrics);
    var reconciler =
        opened(new Reconciler(state, directory, inventory, cell, config.reconcileMs()));
    follow(edge, reconciler, snapshot, early);
    addGauges(metrics, reconciler, directory);
    return edge;
  }

  private void startAdminAndWarmUp(Edge edge, int waitingClients) {
    var workload = new ProxyWarmUp(config, ProxyWarmUp.PLAN);
    var warmUp = opened(new WarmUp(config.warmUpMs(), workload.graceMs()));
    var api = new AdminApi(edge.metrics, tls, BuildIdentity.read(), warmUp, edge.enforcement::isOn);
    admin = opened(api.start(config.adminHost(), config.adminPort()));
    warmUp.start(0, () -> waitingClients + edge.metrics.requestCount(), () -> false, workload);
  }

  private void follow(Edge edge, Reconciler reconciler, Snapshot snapshot, EarlyAcceptor early) {
    Runnable afterPage =
        () -> {
          snapshot.touch();
          edge.repeatMissedSettings();
        };
    ChangeFollower.Listener both =
        (kind, clusterId) -> {
          edge.changed(kind, clusterId);
          reconciler.changed(kind, clusterId);
        };
    follower.start(both, afterPage, early::hasClients);
  }

  private void addGauges(EdgeMetrics metrics, Reconciler reconciler, Directory directory) {
    metrics.gauge(
        "reconcile_rounds",
        "Reconciliation passes over changed cluster inventories",
        reconciler::rounds);
    metrics.gauges(
        "quota_used_ratio",
        "The used share of a cluster's quota",
        (series, all) -> addQuotas(series, all ? reconciler.allQuotas() : reconciler.quotas()));
    metrics.showState(follower::figures);
    metrics.gauge(
        "change_feed_connected",
        "1 while the proxy follows the tenant-state service's change feed",
        () -> follower.isConnected() ? 1 : 0);
    if (tls != null) {
      metrics.gauge(
          "tls_certificate_start_timestamp_seconds",
          "When the certificate in use became valid",
          () -> tls.notBefore().getEpochSecond());
      metrics.gauge(
          "tls_certificate_expiry_timestamp_seconds",
          "When the certificate in use expires",
          () -> tls.notAfter().getEpochSecond());
      metrics.gauge(
          "tls_handshakes_waiting",
          "Connections whose TLS handshake is queued",
          tls::handshakesWaiting);
    }
    metrics.gauge(
        "state_failing",
        "1 while the tenant-state service does not respond to lookups of clusters and API keys",
        () -> directory.isStateFailing() ? 1 : 0);
  }

  private SharedLimits share(StateClient state, Directory directory, EdgeMetrics metrics) {
    var shared = opened(new SharedLimits(state, directory::proxies));
    metrics.gauge("replicas", "Live proxies that share the tenants' limits", directory::proxies);
    metrics.gauge(
        "shared_limit_calls",
        "Requests to reserve tokens of shared rate limits",
        shared::roundTrips);
    metrics.gauge(
        "shared_limit_fallbacks",
        "Rate limit decisions made without the tenant-state service",
        shared::fallbacks);
    return shared;
  }

  private static void addQuotas(SeriesText series, List<QuotaUse> quotas) {
    for (var use : quotas) {
      var labels = List.of("cluster", use.cluster(), "limit", use.limit(), "tenant", use.tenant());
      series.add(use.ratio(), labels);
    }
  }

  private <T extends AutoCloseable> T opened(T part) {
    parts.push(part);
    return part;
  }
}
