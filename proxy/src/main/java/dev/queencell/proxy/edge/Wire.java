package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.ResponseCount;
import dev.queencell.proxy.directory.ClusterView;
import java.util.function.Supplier;

/**
 * What differs between the native API and SQS once a request is read. Limits, waiting, retries and
 * metering are the same for both, and follow the request's route.
 */
public interface Wire {
  /** Checks the request's key or session, see {@link Gatekeeper#admit}. */
  ClusterView authorize(Gatekeeper gatekeeper, ProxyExchange exchange, boolean mayAsk);

  /** Whether the request would have to wait for a token, for which it needs a thread. */
  default boolean lacksTokens(ProxyExchange exchange) {
    return false;
  }

  /** Lets a request that has a thread wait for its tokens; false when it is refused instead. */
  default boolean waitForTokens(ProxyExchange exchange) {
    return false;
  }

  /** Applies the limits on what the request stores, makes or waits for. */
  void inspect(ProxyExchange exchange, Supplier<byte[]> body);

  /** Lowers the number of messages that a request may take to what the cluster's rate allows. */
  void limitBatch(ProxyExchange exchange);

  /** Writes the header fields of this protocol for a try at the broker. */
  void toBroker(ProxyExchange exchange, RequestBytes head);

  /** For how long after its arrival the request waits for a broker that is away. */
  long brokerWaitMs(EdgePolicy policy);

  /** Whether the broker's answer is a {@link BrokerRefusal}, which the client does not see. */
  boolean isRefusal(int status, Headers response);

  /** Counts the messages of a successful answer; null when it has none. */
  ResponseCount counter(ProxyExchange exchange, Headers response);

  /** The broker's answer goes to the client: gives it its header fields. */
  void toClient(ProxyExchange exchange, Headers response);

  void sendRefusal(ProxyExchange exchange, HttpProblem problem);

  /** Answers a pop or a receive that has no messages. */
  void sendNothing(ProxyExchange exchange);
}
