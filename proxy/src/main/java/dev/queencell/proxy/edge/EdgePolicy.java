package dev.queencell.proxy.edge;

import dev.queencell.http.server.TrustedProxies;
import dev.queencell.proxy.egress.EgressPolicy;
import java.util.Set;

/**
 * The operator's settings for request handling in the proxy, which apply to all tenants.
 *
 * @param enforce whether plan limits other than sizes and quotas refuse requests or are only
 *     logged, unless the tenant-state service overrides it
 * @param tenantHeader whether the tenant's id is sent to the broker
 * @param operatorEnabled whether an operator's session may call the routes that concern all tenants
 * @param sharedHosts host names that serve every cluster (a tenant's set of queues), where the API
 *     key selects the cluster
 * @param defaultCluster the slug of the cluster that serves unknown hosts, or null
 * @param bodyBytesMax the size limit of bodies that must be inspected
 * @param batchItemsMax the most messages per request if the plan sets no limit
 * @param cellParkedMax the most long polls of all clusters together
 * @param connectionsMax the most client connections
 * @param idleTimeoutMs after which a connection without a request is closed
 * @param hstsSeconds the {@code max-age} of {@code Strict-Transport-Security}; -1 for no header
 * @param brokerTimeoutMs the timeout of a broker call other than a long poll
 * @param longPollMaxMs the highest timeout of a long poll
 * @param longPollMarginMs how much longer than that timeout the broker may take
 * @param brokerWaitMs how long a request waits for an unavailable broker
 * @param trustedProxies the reverse proxies that are trusted to report a client's address
 * @param targets which of the tenants' HTTP endpoints may be called
 * @param isRehearsal whether the cell is a restored one that has not taken over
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
    TrustedProxies trustedProxies,
    EgressPolicy targets,
    boolean isRehearsal) {

  /** Published clients time out after 30 s, so the proxy's own refusal has to come sooner. */
  private static final long DEADLINE_MS_DEFAULT = 29_000;

  public static final long BROKER_TIMEOUT_MS_DEFAULT = 35_000;

  /** The last part of a request's time is kept for the broker's response; no wait may use it. */
  static final long RESPONSE_MS_MIN = 1_000;

  /**
   * This policy for a proxy that can open only so many connections. Long polls may then take seven
   * eighths of them, which leaves connections for the pushes that wake those polls.
   */
  public EdgePolicy within(int openableConnections) {
    if (openableConnections >= connectionsMax) {
      return this;
    }
    return new EdgePolicy(
        enforce,
        tenantHeader,
        operatorEnabled,
        sharedHosts,
        defaultCluster,
        bodyBytesMax,
        batchItemsMax,
        Math.min(cellParkedMax, openableConnections * 7L / 8),
        openableConnections,
        idleTimeoutMs,
        hstsSeconds,
        brokerTimeoutMs,
        longPollMaxMs,
        longPollMarginMs,
        brokerWaitMs,
        trustedProxies,
        targets,
        isRehearsal);
  }

  /**
   * The time from a request's arrival to its response, at most. A longer broker timeout or wait
   * raises it.
   */
  long deadlineMs() {
    long usualMs =
        brokerTimeoutMs > BROKER_TIMEOUT_MS_DEFAULT ? brokerTimeoutMs : DEADLINE_MS_DEFAULT;
    return Math.max(usualMs, brokerWaitMs + RESPONSE_MS_MIN);
  }
}
