package dev.queencell.cell.status;

import dev.queencell.platform.sql.DatabaseAges;

/**
 * The result of a health check of one process.
 *
 * @param detail further information, or the reason why it is unhealthy; may be empty
 * @param ages the ages of the oldest snapshot, transaction id and the like in the service's
 *     database; null when not reported
 * @param clocks the broker's clocks; null for another process
 * @param isWarming whether its JIT warm-up still runs
 * @param isEnforcing whether the proxy enforces the tenants' limits; null when not reported
 */
record Health(
    boolean isHealthy,
    String detail,
    DatabaseAges ages,
    Clocks clocks,
    boolean isWarming,
    Boolean isEnforcing) {
  static Health well(String detail) {
    return new Health(true, detail, null, null, false, null);
  }

  static Health unwell(String detail) {
    return new Health(false, detail, null, null, false, null);
  }

  Health withWarming(boolean warming) {
    return new Health(isHealthy, detail, ages, clocks, warming, isEnforcing);
  }
}
