package dev.queencell.proxy.features.sqs;

import dev.queencell.proxy.edge.ProxyExchange;
import dev.queencell.proxy.limit.TokenWait;

/**
 * The wait of one SQS call for the tokens of its plan's rates. It begins with this object, and ends
 * early when the proxy stops or the limits are no longer enforced.
 */
final class SqsTokenWait implements TokenWait {
  private final ProxyExchange exchange;
  private final long waitMs;
  private final boolean endsWithClient;
  private final long beganNs = System.nanoTime();

  /**
   * @param waitMs for how long after its arrival the call may wait
   * @param endsWithClient whether the call is dropped if its client closes during a long wait
   */
  SqsTokenWait(ProxyExchange exchange, long waitMs, boolean endsWithClient) {
    this.exchange = exchange;
    this.waitMs = waitMs;
    this.endsWithClient = endsWithClient;
  }

  @Override
  public long leftMs() {
    boolean mayWait = exchange.limits.isEnforced() && !exchange.edge.parkedPops.isStopping();
    return mayWait ? waitMs - exchange.elapsedMs() : 0;
  }

  @Override
  public boolean isAbandoned() {
    return endsWithClient
        && System.nanoTime() - beganNs >= ProxyExchange.LONG_WAIT_NS
        && exchange.http.hasClientEnded();
  }
}
