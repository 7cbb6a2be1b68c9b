package dev.queencell.http.selector;

import dev.queencell.platform.Settings;

/**
 * The TCP keep-alive settings that detect a client whose machine or network has vanished without
 * closing the connection. The connection is dropped after {@code afterSeconds} plus {@code probes}
 * times {@code intervalSeconds}, or up to one interval sooner if the client's last packet was a
 * response to a probe.
 *
 * @param afterSeconds the idle time before the first probe
 * @param intervalSeconds the time between probes that get no response
 * @param probes how many probes may get no response
 */
public record ClientProbes(int afterSeconds, int intervalSeconds, int probes) {
  public static final ClientProbes DEFAULT = new ClientProbes(10, 1, 3);

  /** The maximum that Linux accepts. */
  private static final int SECONDS_MAX = 32_767;

  private static final int PROBES_MAX = 127;

  /** Reads the settings of a service. */
  public static ClientProbes read(Settings settings) {
    return new ClientProbes(
        settings.integer("QUEENCELL_PROBE_AFTER_SECONDS", DEFAULT.afterSeconds, 1, SECONDS_MAX),
        settings.integer(
            "QUEENCELL_PROBE_INTERVAL_SECONDS", DEFAULT.intervalSeconds, 1, SECONDS_MAX),
        settings.integer("QUEENCELL_PROBES", DEFAULT.probes, 1, PROBES_MAX));
  }
}
