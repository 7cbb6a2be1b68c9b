package dev.queencell.broker.api.http;

import dev.queencell.http.selector.ClientProbes;
import java.util.Set;

/**
 * The settings of the broker's HTTP API.
 *
 * @param port 0 picks a free port
 * @param tenancyHeader whether {@code x-queen-tenant} selects the tenant; only behind a trusted
 *     proxy
 * @param bodyBytesMax maximum size of one request body
 * @param bodyBudgetBytes maximum total size of the request bodies in memory
 * @param popDefaultTimeoutMs timeout of a long poll that specifies none
 * @param subscribeFromNew whether a new consumer group skips existing messages by default
 * @param corsOrigin value of {@code Access-Control-Allow-Origin}; null sends no CORS headers
 * @param browserHosts public host names under which browsers may use a broker without tokens
 * @param autopilot the pop parameters that the broker chooses on request
 * @param probes TCP keep-alive probes of silent clients
 * @param stopTimeoutMs how long running requests may take when the API shuts down
 */
public record ApiConfig(
    String bindAddr,
    int port,
    boolean tenancyHeader,
    int bodyBytesMax,
    long bodyBudgetBytes,
    int popDefaultTimeoutMs,
    boolean subscribeFromNew,
    String corsOrigin,
    Set<String> browserHosts,
    Autopilot autopilot,
    ClientProbes probes,
    long stopTimeoutMs) {
  /**
   * Settings of autopilot, with which the broker chooses the parameters that a pop with {@code
   * autopilot=true} omits.
   *
   * @param batch the batch size of a pop that specifies none
   */
  public record Autopilot(Mode mode, int batch) {
    public static final Autopilot DEFAULT = new Autopilot(Mode.ON, 100);

    /**
     * Whether the pop parameters that the broker chooses (autopilot) are applied, only reported in
     * metrics, or not computed.
     */
    public enum Mode {
      /** Pops use autopilot's choices. */
      ON,
      /** Pops are served without autopilot; the metrics show what it would choose. */
      SHADOW,
      /** Autopilot chooses nothing. */
      OFF
    }
  }
}
