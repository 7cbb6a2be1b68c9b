package dev.queencell.proxy.features.sqs;

import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.http.Status;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.ProxyExchange;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Handles an SQS receive that can't be served now, as at a rate limit, without an error. The
 * request is held for its wait time, at least a second (just one if it was not admitted or many are
 * held), and then gets an empty response, as if the queue were empty. Revoking its key or stopping
 * the proxy ends the hold early, as for a long poll.
 *
 * <p>Confined to the selector's thread.
 */
final class HeldReceive {
  private static final long HOLD_MS_MIN = 1_000;

  /** Once held receives take a quarter of all connections, further ones are held for a second. */
  static final int CONNECTION_PARTS = 4;

  private final Edge edge;
  private final ProxyExchange exchange;
  private final AtomicInteger all;
  private final SqsProtocol protocol;
  private boolean ended;

  HeldReceive(ProxyExchange exchange, AtomicInteger all, SqsProtocol protocol) {
    this.edge = exchange.edge;
    this.all = all;
    this.exchange = exchange;
    this.protocol = protocol;
  }

  /** For how long after its arrival a receive is held. */
  static long holdMs(SqsCall receive) {
    return Math.max(HOLD_MS_MIN, TimeUnit.SECONDS.toMillis(receive.waitSeconds()));
  }

  void hold(SqsCall receive) {
    int held = all.incrementAndGet();
    boolean isAdmitted = exchange.limits != null;
    boolean hasCapacity = isAdmitted && held <= edge.policy.connectionsMax() / CONNECTION_PARTS;
    long leftMs = (hasCapacity ? holdMs(receive) : HOLD_MS_MIN) - exchange.elapsedMs();
    if (leftMs <= 0 || edge.parkedPops.isStopping()) {
      end(null);
      return;
    }
    exchange.after(leftMs, () -> end(null));
    if (isAdmitted) {
      edge.parkedPops.add(exchange, reason -> exchange.http.execute(() -> end(reason)));
    }
  }

  /** Responds with the refusal, or without messages if it is null. Later calls do nothing. */
  private void end(HttpProblem reason) {
    if (ended) {
      return;
    }
    ended = true;
    all.decrementAndGet();
    edge.parkedPops.remove(exchange);
    if (reason != null) {
      SqsErrors.of(reason, SqsAction.RECEIVE_MESSAGE).send(exchange.http, protocol);
      return;
    }
    var requestId = SqsProtocol.requestId();
    var empty = protocol == SqsProtocol.JSON ? "{}" : emptyXml(requestId);
    if (edge.parkedPops.isStopping()) {
      exchange.http.responseHeader("Connection", "close");
    }
    exchange
        .http
        .responseHeader("Content-Type", protocol.contentType())
        .responseHeader("Cache-Control", "no-store")
        .responseHeader(SqsHeaders.REQUEST_ID, requestId)
        .refuse(Status.OK, empty.getBytes(StandardCharsets.UTF_8));
  }

  private static String emptyXml(String requestId) {
    return """
    <?xml version="1.0"?><ReceiveMessageResponse xmlns="%s"><ReceiveMessageResult/>\
    <ResponseMetadata><RequestId>%s</RequestId></ResponseMetadata></ReceiveMessageResponse>\
    """
        .formatted(SqsProtocol.XML_NAMESPACE, requestId);
  }
}
