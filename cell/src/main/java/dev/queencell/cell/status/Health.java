package dev.queencell.cell.status;

/**
 * The answer of a process to the question whether it is well.
 *
 * @param detail what it said beyond yes, or why not; may be empty
 * @param ages in the service's database; null when it told none
 * @param clocks of the broker; null for another process
 * @param isWarming whether its JIT warm-up still runs
 * @param isEnforcing whether the proxy enforces plan limits; null when it did not say
 */
record Health(
    boolean isHealthy,
    String detail,
    Ages ages,
    Clocks clocks,
    boolean isWarming,
    Boolean isEnforcing) {
  static Health well(String detail) {
    return new Health(true, detail, null, null, false, null);
  }

  static Health unwell(String detail) {
    return new Health(false, detail, null, null, false, null);
  }

  Health with(Ages told, Clocks read) {
    return new Health(isHealthy, detail, told, read, isWarming, isEnforcing);
  }

  Health withWarming(boolean warming) {
    return new Health(isHealthy, detail, ages, clocks, warming, isEnforcing);
  }

  Health withEnforcing(Boolean enforcing) {
    return new Health(isHealthy, detail, ages, clocks, isWarming, enforcing);
  }
}
