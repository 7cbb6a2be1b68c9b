package dev.queencell.proxy;

import com.github.benmanes.caffeine.cache.Ticker;
import dev.queencell.api.route.NamedPaths;
import dev.queencell.api.warmup.SampleTraffic;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.UsedKeys;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.EdgeApi;
import dev.queencell.proxy.edge.Enforcement;
import dev.queencell.proxy.egress.EgressPolicy;
import dev.queencell.proxy.features.sqs.SqsFront;
import dev.queencell.proxy.features.targets.Deliverer;
import dev.queencell.proxy.inventory.BrokerInventory;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.meter.Meter;
import dev.queencell.proxy.meter.UsageSink;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.proxy.upstream.Owners;
import java.net.URI;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/**
 * The proxy's JIT warm-up: sends synthetic traffic through a second copy of the proxy on loopback,
 * which has its own caches, limits, meter and metrics and forwards to a {@link SampleCell}. The
 * real brokers and tenant-state service see nothing of it.
 */
record ProxyWarmUp(ProxyConfig config, SampleTraffic.Plan plan) implements WarmUp.Workload {
  private static final long METER_MS = 1_000;

  /**
   * On few CPUs the optimising compiler takes a method after 15,000 calls. Without a database,
   * varied rounds cost little more than plain ones.
   */
  static final SampleTraffic.Plan PLAN = new SampleTraffic.Plan(9_000, 7_500);

  /** With TLS there is more to compile, and the first handshakes leave no CPU for compilers. */
  private static final int TLS_GRACE_MS = 90_000;

  int graceMs() {
    return config.tlsCert() == null ? WarmUp.GRACE_MS : TLS_GRACE_MS;
  }

  @Override
  public int rounds() {
    return plan.rounds();
  }

  @Override
  public int run(BooleanSupplier goesOn) throws Exception {
    var sample = new SampleCell();
    var tls = config.openTls();
    var client = new AsyncClient(tls);
    try (tls;
        var cell =
            HttpServer.start(
                Listener.on(SampleTraffic.HOST, 0),
                0,
                sample::register,
                new HttpServer.Async(sample, sample, client),
                NamedPaths::whole);
        var folder = SpoolFolder.scratch();
        var meter =
            new Meter(
                folder.path(),
                _ -> UsageSink.Outcome.TAKEN,
                InstantSource.system(),
                METER_MS,
                Meter.BATCH_ROWS_MAX,
                METER_MS);
        var calls = new HttpCalls()) {
      var address = URI.create("http://%s:%d".formatted(SampleTraffic.HOST, cell.port()));
      var state = new StateClient(calls, address, "sample");
      state.awaitStub();
      try (var metrics = new EdgeMetrics();
          var usedKeys = new UsedKeys(state);
          var owners = new Owners(calls, _ -> {})) {
        var edge =
            new Edge(
                config.policy(),
                state,
                new Directory(state, config.known(), Ticker.systemTicker()),
                usedKeys,
                new CellUse(System::nanoTime, null),
                new AsyncClient(config.links()),
                owners,
                new BrokerInventory(calls, owners, true),
                meter,
                new Enforcement(true),
                metrics);
        try (var api =
                new EdgeApi(
                    Listener.bind(SampleTraffic.HOST, 0),
                    new ArrayDeque<>(),
                    tls,
                    edge,
                    new SqsFront(edge),
                    () -> true);
            var _ = deliverer(edge, api)) {
          return new SampleTraffic(client, api.port(), sample).run(plan, goesOn);
        }
      }
    }
  }

  /** Starts calls of the sample cell's own endpoint; null in a cell without targets. */
  private Deliverer deliverer(Edge edge, EdgeApi api) {
    if (!config.policy().targets().isOn()) {
      return null;
    }
    // The deliverer serves only the clusters that are cached.
    var _ = edge.directory.clusterById(SampleCell.ID, true);
    var onLoopback = new EgressPolicy(EgressPolicy.Mode.TRUSTED, null, null);
    return new Deliverer(edge, onLoopback, api.targetRequests());
  }
}
