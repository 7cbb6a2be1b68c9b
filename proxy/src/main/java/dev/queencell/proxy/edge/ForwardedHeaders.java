package dev.queencell.proxy.edge;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.http.server.BrowserHeaders;
import java.util.Set;

/**
 * Decides which HTTP headers the proxy forwards, in each direction. Hop-by-hop headers are dropped
 * both ways. A client's credentials, and any internal headers that it sends, such as the tenant's
 * id, never reach the broker.
 */
final class ForwardedHeaders {

  /** Hop-by-hop headers, and those that each sender writes itself. */
  private static final Set<String> CONNECTION_ONLY =
      Set.of(
          "connection",
          "date",
          "keep-alive",
          "proxy-authenticate",
          "proxy-authorization",
          "proxy-connection",
          "te",
          "trailer",
          "transfer-encoding",
          "upgrade");

  /** Never sent on to a client. */
  private static final Set<String> BROKER_ONLY =
      Set.copyOf(InternalHeader.fields(Use.RESPONSE::equals));

  /** Never sent on to a broker. */
  private static final Set<String> CLIENT_ONLY =
      Set.copyOf(
          InternalHeader.fields(
              _ -> true,
              "host",
              "content-length",
              "expect",
              "authorization",
              "cookie",
              // A broker might execute another method than the one that was authorised.
              "x-http-method-override",
              Gatekeeper.ACCOUNT,
              Gatekeeper.ACT_CLUSTER,
              "x-queen-cp-token",
              "x-queen-edge-token"));

  private ForwardedHeaders() {}

  static boolean isForClient(String name) {
    return !CONNECTION_ONLY.contains(name) && !BROKER_ONLY.contains(name);
  }

  static boolean isForBroker(String name) {
    return !CONNECTION_ONLY.contains(name)
        && !CLIENT_ONLY.contains(name)
        && !BrowserHeaders.NAMES.contains(name);
  }
}
