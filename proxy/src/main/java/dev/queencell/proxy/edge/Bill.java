package dev.queencell.proxy.edge;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.http.Headers;
import dev.queencell.http.Status;
import dev.queencell.platform.Numbers;
import dev.queencell.proxy.body.ResponseCount;
import dev.queencell.proxy.meter.UsageClass;
import java.nio.ByteBuffer;

/**
 * Records the billable usage of one request: the request itself, its bytes, and the messages that
 * the broker's response reports as stored or delivered. Messages are metered before their chunk of
 * the response is sent (for a transaction, before its last chunk), so a client never gets one that
 * was not counted. Delivered messages are debited from the message rate limit at once, before the
 * client's next push can arrive. An operator's request is not the tenant's, so it is neither billed
 * nor a sign of the tenant's activity.
 *
 * <p>Not thread-safe; one instance per request.
 */
final class Bill {
  private static final String SCANNED_HEADER = InternalHeader.SCANNED_BYTES.field;

  private final Edge edge;
  private final ProxyExchange exchange;
  private final UsageClass usageClass;
  private ResponseCount counter;
  private boolean requestMetered;
  private boolean settled;
  private long messagesMetered;
  private long bytesUnmetered;
  private long responseBytes;

  /**
   * @param counter null for a response without messages
   */
  private Bill(ProxyExchange exchange, ResponseCount counter) {
    this.edge = exchange.edge;
    this.exchange = exchange;
    this.usageClass = usageClass(exchange.route);
    this.counter = counter;
    this.requestMetered = !exchange.wire.hasClient();
  }

  /**
   * Opens the bill of a response, and meters what its headers report: the stored bytes that the
   * broker has searched, a cap that was exceeded in shadow mode, and a pop that is empty because of
   * the limit on open messages.
   */
  static Bill of(ProxyExchange exchange, int status, Headers response) {
    var scanned = exchange.route.operation().isFrequent() ? null : response.get(SCANNED_HEADER);
    long bytes = scanned == null ? 0 : Numbers.parse(scanned, 0, Long.MAX_VALUE).orElse(0);
    if (bytes > 0) {
      add(exchange, UsageClass.SCANNED, 0, 0, 0, bytes);
    }
    if (exchange.route.pops() && response.contains(PlanHeaders.LIMITED)) {
      add(exchange, UsageClass.REFUSED_OPEN_MESSAGES, 1, 0, 0, 0);
    }
    boolean mayBeNoted = Status.isSuccess(status) && !exchange.edge.enforcement.isOn();
    var cap = mayBeNoted ? BrokerRefusal.exceededCap(response) : null;
    if (cap != null) {
      exchange.limits.notedByBroker(cap);
    }
    var counter = Status.isSuccess(status) ? exchange.wire.counter(exchange, response) : null;
    return new Bill(exchange, counter);
  }

  /** Meters a request that got no response from a broker: one request, and no messages. */
  static void withoutResponse(ProxyExchange exchange) {
    new Bill(exchange, null).settle();
  }

  /** True when the count is known only at the end, so the last chunk must be held back. */
  boolean needsEnd() {
    return exchange.route.is(Operation.TRANSACTION) || exchange.route.is(Operation.STREAMS_CYCLE);
  }

  /** Takes the broker's own count up to the end of the next chunk, which is then not scanned. */
  void stated(int messages, int spooled) {
    if (counter != null) {
      counter = new ResponseCount.Stated(messages, spooled);
    }
  }

  /** Counts the next chunk; {@link #meter} or {@link #settle} must follow before it is sent. */
  void feed(ByteBuffer chunk) {
    bytesUnmetered += chunk.remaining();
    if (counter != null) {
      counter.feed(chunk.array(), chunk.arrayOffset() + chunk.position(), chunk.remaining());
    }
  }

  /** Closes the bill when the response has ended or failed. Idempotent. */
  void settle() {
    if (settled) {
      return;
    }
    settled = true;
    meter();
    if (counter != null && 2 * counter.buffered() > exchange.limits.pushItems()) {
      edge.notes.spooling(exchange.cluster());
    }
    if (responseBytes > ProxyExchange.BUFFERED_BYTES_MAX) {
      exchange.limits.use().noteLargeResponse(responseBytes);
    }
  }

  /** Meters the messages and bytes since the last call; the first call also meters the request. */
  void meter() {
    long messages = counter == null ? 0 : counter.count() - messagesMetered;
    messagesMetered += messages;
    var messageClass = messageClass(exchange.route);
    if (messageClass != usageClass && messages != 0) {
      add(exchange, messageClass, 0, messages, 0, 0);
    }
    add(
        exchange,
        usageClass,
        requestMetered ? 0 : 1,
        messageClass == usageClass ? messages : 0,
        requestMetered ? 0 : exchange.bytesIn,
        bytesUnmetered);
    requestMetered = true;
    responseBytes += bytesUnmetered;
    exchange.limits.moved(bytesUnmetered);
    bytesUnmetered = 0;
    if (messages != 0 && exchange.route.pops()) {
      exchange.limits.debitDelivered(messages);
    }
  }

  private static void add(
      ProxyExchange exchange,
      UsageClass usage,
      long requests,
      long messages,
      long bytesIn,
      long bytesOut) {
    if (!exchange.byOperator) {
      var cluster = exchange.limits.use().clusterUuid();
      exchange.edge.meter.add(cluster, usage, requests, messages, bytesIn, bytesOut);
    }
  }

  private static UsageClass usageClass(Route route) {
    return switch (route.billing()) {
      case PUSH -> UsageClass.PUSH;
      case TXN -> UsageClass.TXN;
      case DELIVERY -> UsageClass.DELIVERY;
      case CONFIGURE -> UsageClass.CONFIGURE;
      case READ -> UsageClass.READ;
    };
  }

  /**
   * Messages that a cycle, a replay or a timer stores are billed as pushes, whatever the route's
   * class.
   */
  private static UsageClass messageClass(Route route) {
    return switch (route.operation()) {
      case STREAMS_CYCLE, DLQ_REPLAY, DLQ_REPLAY_JOB, DLQ_RETRY, TIMERS_BATCH -> UsageClass.PUSH;
      default -> usageClass(route);
    };
  }
}
