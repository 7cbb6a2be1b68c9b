package dev.queencell.proxy.edge;

import dev.queencell.http.Json;
import dev.queencell.http.route.RouteClass;
import dev.queencell.proxy.directory.StateAwayException;
import dev.queencell.proxy.directory.StateClient;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the changes that people ask of queues, groups and the cell to the audit trail, before the
 * broker gets them. While the tenant state is away a call goes on, and only the log has it: an
 * outage is when people need to pause a queue. Thread-safe.
 */
record SessionCalls(StateClient state) {
  private static final Logger LOG = LoggerFactory.getLogger(SessionCalls.class);
  private static final int TEXT_CHARS_MAX = 1000;

  /** Whether an admitted request belongs in the audit trail. */
  static boolean isAudited(Exchange exchange) {
    var routeClass = exchange.route.routeClass();
    boolean manages = routeClass == RouteClass.QUEUE_ADMIN || routeClass == RouteClass.OPERATOR;
    return manages && !exchange.reads() && exchange.credential.session() != null;
  }

  void note(Exchange exchange, byte[] body) {
    boolean cellWide = exchange.route.routeClass() == RouteClass.OPERATOR;
    var call = printable(exchange.method + " " + exchange.uri.getPathQuery());
    var start = new String(body, 0, Math.min(body.length, TEXT_CHARS_MAX), StandardCharsets.UTF_8);
    var note =
        Json.object()
            .put("token", exchange.credential.session())
            .put("cluster", cellWide ? null : exchange.cluster().id())
            .put("call", call)
            .put("body", start.isBlank() ? null : printable(start));
    try {
      state.require("POST", "/api/edge/sessions/calls", note);
    } catch (StateAwayException e) {
      LOG.warn(
          "not in the audit trail: a session called {} on cluster {}",
          call,
          exchange.cluster().id());
    }
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX))
        .replaceAll("[\\p{Cc}\\p{Cs}]", " ");
  }
}
