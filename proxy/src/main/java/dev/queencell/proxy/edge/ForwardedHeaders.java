package dev.queencell.proxy.edge;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.platform.HttpProblem;
import java.util.Set;

/**
 * Which headers cross the proxy. What belongs to one connection stays on its side; credentials and
 * whatever speaks of tenants or of the proxy's own business never reach the broker.
 */
final class ForwardedHeaders {

  /** The header that gives a pop's lease its id, and a push its name. */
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
          PlanHeaders.CODE,
          PlanHeaders.DEFAULT_RETENTION_SECONDS,
          PlanHeaders.PARTITIONS_MAX,
          PlanHeaders.RETAINED_BYTES_MAX,
          PlanHeaders.SCHEDULES_MAX,
          PlanHeaders.OPEN_MESSAGES_MAX,
          PlanHeaders.QUEUES_MAX,
          PlanHeaders.MESSAGE_GROUPS_MAX,
          Gatekeeper.ACT_CLUSTER,
          "x-queen-cp-token",
          "x-queen-edge-token");

  private ForwardedHeaders() {}

  static boolean isForClient(String name) {
    return !CONNECTION_ONLY.contains(name);
  }

  static boolean isForBroker(String name) {
    return !CONNECTION_ONLY.contains(name)
        && !CLIENT_ONLY.contains(name)
        && !BrowserHeaders.NAMES.contains(name);
  }
}
