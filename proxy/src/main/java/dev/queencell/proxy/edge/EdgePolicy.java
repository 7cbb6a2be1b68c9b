package dev.queencell.proxy.edge;

import dev.queencell.http.server.TrustedProxies;
import java.util.Set;

/**
 * What the operator of the cell decided, for all tenants.
 *
 * @param enforce whether soft limits refuse, or are only noted, as long as the tenant state doesn't
 *     say otherwise
 * @param tenantHeader whether the broker is told the tenant
 * @param operatorEnabled whether an operator's session may call what concerns the whole cell
 * @param sharedHosts whole host names that serve every cluster, by the key alone
 * @param defaultCluster slug that answers unknown hosts, or null
 * @param bodyBytesMax of bodies that have to be looked at
 * @param batchItemsMax where the plan sets no cap
 * @param cellParkedMax parked pops of all clusters together
 * @param connectionsMax of all clients together
 * @param idleTimeoutMs after which a connection without a request is closed
 * @param hstsSeconds the {@code max-age} of {@code Strict-Transport-Security}; -1 for no header
 * @param brokerTimeoutMs how long a broker may take for a call that does not wait
 * @param longPollMaxMs cap of the timeout that a pop asks for
 * @param longPollMarginMs how much longer than that the broker may take
 * @param brokerWaitMs how long a request waits for a broker that is away
 * @param trustedProxies whose word about their clients' addresses counts
 */
public record EdgePolicy(
    boolean enforce,
    boolean tenantHeader,
    boolean operatorEnabled,
    Set<String> sharedHosts,
    String defaultCluster,
    long bodyBytesMax,
    long batchItemsMax,
    long cellParkedMax,
    int connectionsMax,
    long idleTimeoutMs,
    long hstsSeconds,
    long brokerTimeoutMs,
    long longPollMaxMs,
    long longPollMarginMs,
    long brokerWaitMs,
    TrustedProxies trustedProxies) {

  /** Published clients time out after 30 s, so the proxy's own refusal has to come sooner. */
  private static final long DEADLINE_MS_DEFAULT = 29_000;

  public static final long BROKER_TIMEOUT_MS_DEFAULT = 35_000;

  /** The end of a request's time that no wait may use, since the broker needs it. */
  static final long RESPONSE_MS_MIN = 1_000;

  /** How long after its arrival a request is answered. A raised time-out or wait raises it. */
  long deadlineMs() {
    long usualMs =
        brokerTimeoutMs > BROKER_TIMEOUT_MS_DEFAULT ? brokerTimeoutMs : DEADLINE_MS_DEFAULT;
    return Math.max(usualMs, brokerWaitMs + RESPONSE_MS_MIN);
  }
}
