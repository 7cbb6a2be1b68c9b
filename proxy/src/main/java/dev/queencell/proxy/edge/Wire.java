package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.ResponseCount;
import dev.queencell.proxy.directory.ClusterView;
import java.util.function.Supplier;

/**
 * The protocol-specific steps of serving a request, with one implementation for the native API and
 * one for SQS. Limits, queueing, retries and metering are shared by both protocols, and follow the
 * request's route.
 */
public interface Wire {
  /** Checks the request's key or session, see {@link Gatekeeper#admit}. */
  ClusterView authorize(Gatekeeper gatekeeper, ProxyExchange exchange, boolean mayBlock);

  /**
   * False for a request that the proxy makes for a tenant. It has no connection, and counts for no
   * request limit or bill; its messages and bytes do.
   */
  default boolean hasClient() {
    return true;
  }

  /** Whether the request would have to wait for a token, for which it needs a thread. */
  default boolean lacksTokens(ProxyExchange exchange) {
    return false;
  }

  /** Lets a request that has a thread wait for its tokens; false when it is refused instead. */
  default boolean waitForTokens(ProxyExchange exchange) {
    return false;
  }

  /** Applies the limits on what the request stores, creates or waits for. */
  void inspect(ProxyExchange exchange, Supplier<byte[]> body);

  /** Lowers the number of messages that a request may take to what the cluster's rate allows. */
  void limitBatch(ProxyExchange exchange);

  /** Has the broker respond to a long poll at once, unless {@link #toBroker} sees to that. */
  default void forbidWaiting(ProxyExchange exchange) {}

  /** Writes this protocol's headers for an attempt at the broker. */
  void toBroker(ProxyExchange exchange, RequestBytes head);

  /** For how long after its arrival the request waits for an unavailable broker. */
  long brokerWaitMs(EdgePolicy policy);

  /** Whether the broker's response is a {@link BrokerRefusal}, which the client does not see. */
  boolean isRefusal(int status, Headers response);

  /** A counter for the messages of a successful response; null when it has none. */
  ResponseCount counter(ProxyExchange exchange, Headers response);

  /** Sets the headers for the client from those of the broker's response. */
  void toClient(ProxyExchange exchange, Headers response);

  void sendRefusal(ProxyExchange exchange, HttpProblem problem);

  /** Responds to a pop or a receive that has no messages. */
  void sendNothing(ProxyExchange exchange);
}
