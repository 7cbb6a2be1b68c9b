package dev.queencell.proxy.edge;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.limit.Allowance.Purpose;
import dev.queencell.proxy.limit.Denial;

/**
 * Applies plan limits to a combined request that {@linkplain Route#acksAndPops acknowledges and
 * pops}. The request counts as a pop while the tenant's limits allow one. If they would refuse or
 * delay the pop, only the pop is dropped: the acknowledgements are forwarded at once, with a query
 * parameter that makes the broker pop nothing.
 */
final class AckAndPop {
  private static final Route ACKS_ALONE = RouteTable.row("POST", "/api/v1/ack/batch");
  private static final String RATE_LIMITED = Route.POP_REFUSED + "=rate_limited";

  private AckAndPop() {}

  /** Takes the request's token; returns the milliseconds for which the request is to pause. */
  static long takeRequest(ProxyExchange exchange) {
    try {
      return exchange.limits.takeRequest(Purpose.CONSUME);
    } catch (Denial denial) {
      refusePop(exchange, denial);
      return exchange.limits.takeRequest(Purpose.SETTLE);
    }
  }

  /** Counts the body, and drops a pop that would have to pause for the cluster's byte rate. */
  static void admitBytes(ProxyExchange exchange, byte[] body) {
    exchange.bytesIn = body.length;
    if (exchange.edge.enforcement.isOn() && exchange.limits.use().bytesPauseMs() > 0) {
      dropPop(exchange);
    }
  }

  /** Drops a pop that a limit has denied, and counts the refusal in the cluster's usage. */
  private static void refusePop(ProxyExchange exchange, Denial denial) {
    exchange.edge.meter.add(
        exchange.limits.use().clusterUuid(), Refusals.usageClass(denial), 1, 0, 0, 0);
    dropPop(exchange);
  }

  private static void dropPop(ProxyExchange exchange) {
    exchange.route = ACKS_ALONE;
    exchange.query = RATE_LIMITED;
    exchange.waiting = PopQuery.AT_ONCE;
    exchange.limits.end();
  }

  /**
   * The error that replaces an empty pop response, which a client would take as confirmation of its
   * acknowledgements.
   */
  static HttpProblem unconfirmed() {
    return Refusals.retryable(
        503, "the acknowledgements are not confirmed; send them again", "in_doubt", 1);
  }
}
