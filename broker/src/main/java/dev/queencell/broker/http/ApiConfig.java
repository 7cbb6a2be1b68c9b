package dev.queencell.broker.http;

import dev.queencell.http.selector.ClientProbes;
import java.util.Set;

/**
 * The settings of the HTTP API.
 *
 * @param port 0 takes a free one
 * @param tenancyHeader whether {@code x-queen-tenant} names the tenant; only behind a trusted proxy
 * @param bodyBytesMax cap of one request body
 * @param bodyBudgetBytes cap of all request bodies in memory at one time
 * @param popDefaultTimeoutMs wait of a long poll that names none
 * @param subscribeFromNew whether a group that says nothing starts behind what is there
 * @param corsOrigin value of {@code Access-Control-Allow-Origin}; null sends no CORS headers
 * @param browserHosts public names under which browsers may use a broker without tokens
 * @param autopilot what pops may leave to the broker
 * @param probes of clients that stay silent
 * @param stopTimeoutMs how long running requests may take when the API closes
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
   * The parameters that the broker chooses for a pop with {@code autopilot=true}.
   *
   * @param batch messages of a pop that names none
   */
  public record Autopilot(Mode mode, int batch) {
    public static final Autopilot DEFAULT = new Autopilot(Mode.ON, 100);

    /** Whether autopilot's choices are applied. */
    public enum Mode {
      /** Pops use autopilot's choices. */
      ON,
      /** Pops are served as if they had not asked; the metrics tell what autopilot would choose. */
      SHADOW,
      /** Autopilot chooses nothing. */
      OFF
    }
  }
}
