package dev.queencell.proxy.edge;

import dev.queencell.console.ConsolePage;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.NotRememberedException;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.meter.Meter;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.route.Route;
import dev.queencell.proxy.route.RouteClassifier;
import dev.queencell.proxy.upstream.WaitingRoom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Every request for a broker. Pushes, pops and acknowledgements mostly take no thread: they are
 * judged where they were read, sent to the broker from there, and answered where the broker's
 * answer is read, all by the selector's thread. Everything else is judged on a thread of its own,
 * which may wait: for the tenant state, for a large body or one of unknown length, for the broker's
 * word about queues. From there on it goes the same way.
 *
 * <p>Thread-safe.
 */
final class BrokerRoutes implements AsyncRoutes<HttpExchange> {
  /** What every request works with. */
  record Parts(
      Gatekeeper gatekeeper,
      CellUse cell,
      LimitCheck quota,
      ManagementBodies management,
      SessionCalls sessionCalls,
      AsyncClient brokers,
      EdgePolicy policy,
      WaitingRoom room,
      CallGate gate,
      Waiting waiting,
      LateAcknowledgements late,
      Meter meter,
      BodyMemory memory,
      LimitNotes notes,
      EdgeMetrics metrics) {}

  private static final String PREFIX = "/api/v1/";
  static final String HEALTH = "/healthz";
  static final String LIVE = "/live";
  static final String READY = "/ready";

  private final Parts parts;
  private final LongAdder asyncRequests = new LongAdder();

  BrokerRoutes(Parts parts) {
    this.parts = parts;
  }

  /** Requests that took no thread. */
  long asyncRequests() {
    return asyncRequests.sum();
  }

  @Override
  public boolean begin(HttpExchange http) {
    var path = http.uri().getPath();
    if (path == null || !path.startsWith(PREFIX)) {
      return false;
    }
    var route = RouteClassifier.classify(http.method(), path);
    if (!isFrequent(route)) {
      return false;
    }
    var exchange = new Exchange(http, route, parts.memory.share());
    long bodyBytes = http.waitsForGoAhead() ? -1 : exchange.bodyLength();
    if (bodyBytes < 0
        || bodyBytes > Relay.ONE_PIECE_BYTES_MAX
        || bodyBytes > parts.policy.bodyBytesMax()) {
      return false;
    }
    ClusterView cluster;
    try {
      cluster = parts.gatekeeper.admitFromMemory(exchange);
    } catch (NotRememberedException | HttpProblem e) {
      return false;
    }
    if (parts.cell.mayAsk(cluster) || !exchange.share().tryTake(bodyBytes)) {
      return false;
    }
    exchange.admittedTo(cluster, parts.cell.of(cluster));
    asyncRequests.increment();
    new Admission(parts, exchange).begin((int) bodyBytes);
    return true;
  }

  @Override
  public boolean serve(HttpExchange http) {
    var path = http.uri().getPath();
    if (path.equals(HEALTH)
        || path.equals(LIVE)
        || path.equals(READY)
        || FrontDoor.carries(path)
        || ConsolePage.owns(path)) {
      return false;
    }
    if (parts.policy.operatorEnabled() && FrontDoor.isControlPlane(path)) {
      return false;
    }
    var route = RouteClassifier.classify(http.method(), path);
    new Admission(parts, new Exchange(http, route, parts.memory.share())).serve();
    return true;
  }

  /** The requests that are most of all. */
  static boolean isFrequent(Route route) {
    return route == Route.PUSH || route == Route.POP || route == Route.CONSUME_OTHER;
  }
}
