package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.proxy.upstream.RequestBytes;
import java.util.Set;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;

/**
 * Which headers cross the proxy. What belongs to one connection stays on its side; credentials and
 * whatever speaks of tenants or of the proxy's own business never reach the broker.
 */
final class ForwardedHeaders {

  /** The header that gives a pop's lease its id. */
  static final String LEASE = "x-queen-lease";

  /** The header that tells the broker how many consumer groups the tenant may have. */
  static final String GROUPS_MAX = "x-queen-max-groups";

  /** The header that tells the client's address and, after a blank, the name of its key. */
  static final String CALLER = "x-queen-caller";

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
          "upgrade",
          HttpProblem.DONE_HEADER);

  /** Never sent on to a broker. */
  private static final Set<String> CLIENT_ONLY =
      Set.of(
          "host",
          "content-length",
          "expect",
          "authorization",
          "cookie",
          // A broker might do another thing than what was allowed.
          "x-http-method-override",
          "x-queen-tenant",
          CALLER,
          LEASE,
          GROUPS_MAX,
          Gatekeeper.ACT_CLUSTER,
          "x-queen-cp-token",
          "x-queen-edge-token");

  private ForwardedHeaders() {}

  /** Copies the client's headers that the broker may see. */
  static void toBroker(HttpFields client, RequestBytes broker) {
    var named = client.getField(HttpHeader.CONNECTION);
    for (HttpField field : client) {
      var name = field.getLowerCaseName();
      if (!CONNECTION_ONLY.contains(name)
          && !CLIENT_ONLY.contains(name)
          && !BrowserHeaders.NAMES.contains(name)
          && !isNamed(named, name)) {
        broker.header(field.getName(), field.getValue());
      }
    }
  }

  /** Copies the broker's headers that the client may see. */
  static void toClient(HttpFields broker, HttpFields.Mutable client) {
    var named = broker.getField(HttpHeader.CONNECTION);
    for (HttpField field : broker) {
      var name = field.getLowerCaseName();
      if (!CONNECTION_ONLY.contains(name) && !isNamed(named, name)) {
        client.add(field);
      }
    }
  }

  /** True when a {@code Connection} header claims the header for its own connection. */
  private static boolean isNamed(HttpField connection, String name) {
    return connection != null && connection.contains(name);
  }
}
