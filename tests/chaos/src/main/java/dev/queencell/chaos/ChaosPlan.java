package dev.queencell.chaos;

import java.util.ArrayList;
import java.util.List;

/**
 * The options of a fault-injection run ({@code tests/chaos.sh}), and the durations that follow from
 * them.
 *
 * @param ratePerSec the rate of each fixed-rate load
 * @param minutes how long random faults are injected; 0 injects each fault once, in order
 * @param slotS seconds of load for each fault of the fixed order
 * @param holdS how long a usual fault lasts
 * @param longS how long a fault lasts that is to outlast the timeouts of requests
 * @param recoveryS the longest wait until the queue installation is healthy
 */
record ChaosPlan(
    List<String> faults,
    List<String> modes,
    int ratePerSec,
    int minutes,
    int seed,
    int slotS,
    int holdS,
    int longS,
    int recoveryS) {
  static final int TENANTS = 3;

  /** The load goes on for at least this long after the last moment at which a fault may begin. */
  static final int TAIL_S = 15;

  /** The longest wait for the first messages of all loads. */
  static final int LOAD_BEGIN_S = 300;

  private static final int DRAIN_MIN_S = 60;

  /** A fault's waits: for delivery while it lasts, a process's end, health, and delivery. */
  private static final int WAITS_PER_FAULT = 4;

  /** For the script to begin and end a fault, which may include rebuilding a standby. */
  private static final int SCRIPT_ALLOWANCE_S = 600;

  boolean isRandom() {
    return minutes > 0;
  }

  boolean hasTenants() {
    return modes.contains("cloud");
  }

  /** Whether messages must come through even while the fault lasts. */
  static boolean mustNotStopDelivery(String fault) {
    return fault.equals("forgotten-transaction");
  }

  /** How long a fault is held, where a usual one is held for {@code usualS}. */
  int holdS(String fault, int usualS) {
    if (fault.startsWith("long-") || fault.equals("freeze-primary") || mustNotStopDelivery(fault)) {
      return longS;
    }
    return fault.equals("standby-away") ? 2 * longS : usualS;
  }

  /** The planned length of the load under these faults, from when all loads deliver. */
  int durationS(List<String> possible) {
    int ofFixedOrder = possible.stream().mapToInt(fault -> slotS + holdS(fault, 0)).sum();
    return TAIL_S + (isRandom() ? minutes * 60 : ofFixedOrder);
  }

  /** The limit of a load that nobody ends: it covers the slowest start and last fault. */
  int durationMaxS(List<String> possible) {
    int lastFaultS = 2 * Math.max(holdS, longS) + WAITS_PER_FAULT * recoveryS + SCRIPT_ALLOWANCE_S;
    return LOAD_BEGIN_S + durationS(possible) + lastFaultS;
  }

  /**
   * The loader's options. Leases are short, so that the messages of a dead consumer or a lost
   * response are redelivered within the drain.
   */
  List<String> loaderOptions(String mode, int durationMaxS) {
    int drainS = Math.max(recoveryS, DRAIN_MIN_S);
    var ofAll =
        "-mode %s -duration %d -drain %d -report 1 -lease-time 10 -timeout 15000 -partitions 8"
            .formatted(mode, durationMaxS, drainS);
    var options = new ArrayList<>(List.of(ofAll.split(" ", -1)));
    options.addAll(
        mode.equals("order") ? List.of("-messages", "0") : List.of("-rate", "" + ratePerSec));
    if (mode.equals("cloud")) {
      options.addAll(List.of("-tenants", "" + TENANTS));
    }
    return options;
  }
}
