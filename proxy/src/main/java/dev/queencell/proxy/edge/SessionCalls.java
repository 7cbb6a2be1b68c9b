package dev.queencell.proxy.edge;

import dev.queencell.api.route.Operation;
import dev.queencell.api.route.RouteClass;
import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.StateUnavailableException;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes management calls to the audit trail before they are forwarded to the broker: every change
 * that a signed-in user makes to queues, consumer groups or the whole installation, and, also with
 * an API key, every intervention on a single message or lease. While the tenant-state service is
 * unavailable, a call is only logged and still forwarded, because an outage is when people need to
 * pause a queue. Thread-safe.
 */
record SessionCalls(Edge edge) {
  private static final Logger LOG = LoggerFactory.getLogger(SessionCalls.class);
  private static final int TEXT_CHARS_MAX = 1000;
  private static final int RETRY_SECONDS = 3600;

  /** Whether an admitted request belongs in the audit trail. */
  static boolean isAudited(ProxyExchange exchange) {
    boolean byPerson = exchange.credential.session() != null;
    return (exchange.manages() && !exchange.reads() && byPerson)
        || exchange.route.is(Operation.INTERVENTION);
  }

  void note(ProxyExchange exchange, byte[] body) {
    boolean cellWide = exchange.route.routeClass() == RouteClass.OPERATOR;
    var query = exchange.http.query() == null ? "" : "?" + exchange.http.query();
    var call = printable(exchange.http.method() + " " + exchange.http.path() + query);
    var start = new String(body, 0, Math.min(body.length, TEXT_CHARS_MAX), StandardCharsets.UTF_8);
    var note =
        Json.object()
            .put("token", exchange.credential.session())
            .put("key_id", exchange.key == null ? null : exchange.key.id())
            .put("cluster", cellWide ? null : exchange.cluster().id())
            .put("call", call)
            .put("body", start.isBlank() ? null : printable(start));
    try {
      var response =
          exchange.await(() -> edge.state.send("POST", "/api/edge/sessions/calls", note));
      if (response.status() == 429) {
        throw Refusals.rateLimited(response.json().path("error").asString(""), RETRY_SECONDS);
      }
      response.accepted();
    } catch (StateUnavailableException e) {
      LOG.warn(
          "not in the audit trail: somebody called {} on cluster {}",
          call,
          exchange.cluster().id());
    }
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX))
        .replaceAll("[\\p{Cc}\\p{Cs}]", " ");
  }
}
