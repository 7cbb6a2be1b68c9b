package dev.queencell.proxy.edge;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.http.server.BrowserHeaders;
import java.util.Set;

/**
 * Which headers cross the proxy. What belongs to one connection stays on its side; credentials and
 * whatever speaks of tenants or of the proxy's own business never reach the broker.
 */
final class ForwardedHeaders {

  /** Headers that end at the connection, both ways, or that each sender writes anew. */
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
              // A broker might do another thing than what was allowed.
              "x-http-method-override",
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
