package dev.queencell.proxy.edge;

import dev.queencell.api.route.Operation;
import dev.queencell.http.Status;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.limit.AbandonedException;
import dev.queencell.proxy.limit.Denial;
import dev.queencell.proxy.meter.UsageClass;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes one client request: with the broker's response, an empty response, an error, or by
 * closing the connection. Every outcome releases the request's body memory and its place in the
 * limit on bytes in flight to brokers ({@link InFlightWindow}), and is counted in the metrics.
 */
public final class Reply {
  private static final Logger LOG = LoggerFactory.getLogger(Reply.class);

  /**
   * The metrics' code for a request that broke off before it could be checked, and so has no error
   * code.
   */
  private static final String CODE_OF_BROKEN_REQUEST = "bad_request";

  /** Reading so much of a refused body costs about as much as the refusal itself. */
  private static final long REFUSAL_BYTES = 128 * 1024;

  /** No more of a refused body is read. */
  private static final long REFUSED_BYTES_MAX = 8 * 1024 * 1024;

  private final Edge edge;
  private final ProxyExchange exchange;
  private final ConnectionExchange http;
  private boolean limitsShown;

  public Reply(ProxyExchange exchange) {
    this.edge = exchange.edge;
    this.exchange = exchange;
    this.http = exchange.http;
  }

  /** Adds the RateLimit headers if the cluster has rate limits. Later calls do nothing. */
  void showLimits() {
    var left = limitsShown || exchange.limits == null ? null : exchange.limits.use().rateLeft();
    limitsShown = true;
    if (left != null) {
      http.responseHeader("RateLimit-Policy", exchange.limits.use().ratePolicy());
      http.responseHeader("RateLimit", left);
      if (!exchange.limits.isEnforced()) {
        http.responseHeader("RateLimit-Enforced", "false");
      }
    }
  }

  /**
   * Bills the broker's whole response and sends the rest of it; runs {@code onUnwritten} if that
   * fails.
   */
  void complete(Relay response, Runnable onUnwritten) {
    finish();
    try {
      response.settle();
    } catch (RuntimeException e) {
      // The response could not be metered, so the client must not get it.
      LOG.error("{} {} failed", http.method(), http.path(), e);
      http.abandon();
      return;
    }

    count(response.status());
    response.end(() -> {
      edge.metrics.clientGone();
      onUnwritten.run();
    });
  }

  /** Bills a request that no broker saw, and sends the proxy's own response, by default as JSON. */
  void own(byte[] json) {
    Bill.withoutResponse(exchange);
    showLimits();
    finish();
    count(Status.OK);
    http.responseHeader("Cache-Control", "no-store").send(Status.OK, json, json.length, () -> {});
  }

  /** Responds to a long poll that got no messages. */
  void nothing() {
    Bill.withoutResponse(exchange);
    if (exchange.route.acksAndPops()) {
      refuse(AckAndPop.unconfirmed());
      return;
    }
    if (!exchange.route.is(Operation.POP)) {
      // The other kinds of long poll have a body even without results, which only the broker can
      // build.
      refuse(Refusals.brokerUnreachable());
      return;
    }
    finish();
    count(Status.NO_CONTENT);
    if (edge.parkedPops.isStopping()) {
      http.responseHeader("Connection", "close");
    }
    exchange.wire.sendNothing(exchange);
  }

  /** Sends a refusal, or drops an abandoned request; anything else is logged and becomes a 500. */
  public void refuse(Throwable why) {
    switch (why) {
      case Denial denial -> send(Refusals.of(denial), Refusals.usageClass(denial));
      case HttpProblem problem -> send(problem, Refusals.usageClass(problem));
      case AbandonedException _ -> abandon();
      case null, default -> {
        LOG.error("{} {} failed", http.method(), http.path(), why);
        refuse(new HttpProblem(500, "internal error", "internal"));
      }
    }
  }

  /** Sends a refusal, and counts it in the cluster's usage unless {@code counted} is null. */
  private void send(HttpProblem problem, UsageClass counted) {
    showLimits();
    finish();
    count(problem.status());
    edge.metrics.refused(problem.code() == null ? CODE_OF_BROKEN_REQUEST : problem.code());
    var clusterId = exchange.limits == null ? exchange.refusedCluster : exchange.cluster().id();
    if (counted != null && clusterId != null) {
      edge.meter.add(UUID.fromString(clusterId), counted, 1, 0, 0, 0);
    }
    boolean mayPause = Status.isClientError(problem.status()) && !http.isSurplus();
    long pauseMs = mayPause ? refusalPauseMs() : 0;
    if (pauseMs == 0) {
      exchange.wire.sendRefusal(exchange, problem);
    } else {
      edge.heldRefusals.increment();
      exchange.after(pauseMs, () -> exchange.wire.sendRefusal(exchange, problem));
    }
  }

  /**
   * Delays the responses to a flood of refused requests, whose client would otherwise use up the
   * CPU cap.
   */
  private long refusalPauseMs() {
    long weight = 1 + Math.clamp(exchange.bodyLength, 0, REFUSED_BYTES_MAX) / REFUSAL_BYTES;
    return exchange.limits == null
        ? edge.visitors.refusalPauseMs(edge.client(http), weight)
        : exchange.limits.use().excessPauseMs(weight);
  }

  /** The broker's response broke off, and must not look complete. */
  void breakOff(Relay response) {
    response.bill.settle();
    if (response.isBegun()) {
      abandon();
    } else {
      refuse(Refusals.brokerBrokeOff());
    }
  }

  /** The client disconnected during the response. */
  void clientLeft(Relay response) {
    finish();
    response.bill.settle();
    edge.metrics.clientGone();
  }

  /** Closes the client's connection without a response. */
  void abandon() {
    finish();
    edge.metrics.clientGone();
    http.abandon();
  }

  private void count(int status) {
    edge.metrics.responded(exchange.route.routeClass().label(), status, exchange.startedNs);
  }

  private void finish() {
    if (exchange.share != null) {
      exchange.share.close();
      exchange.place.leave();
    }
    if (exchange.limits != null) {
      exchange.limits.end();
      long waitedMs = exchange.place.takeWaitedMs();
      if (waitedMs > 0) {
        edge.meter.add(
            exchange.limits.use().clusterUuid(), UsageClass.WAITED_MS, waitedMs, 0, 0, 0);
      }
    }
  }
}
