package dev.queencell.cell.status;

/**
 * The answer of a process to the question whether it is well.
 *
 * @param detail what it said beyond yes, or why not; may be empty
 * @param ages in the service's database; null when it told none
 * @param clocks of the broker; null for another process
 * @param isWarming whether its JIT warm-up still runs
 */
record Health(boolean isHealthy, String detail, Ages ages, Clocks clocks, boolean isWarming) {
  static Health well(String detail) {
    return new Health(true, detail, null, null, false);
  }

  static Health unwell(String detail) {
    return new Health(false, detail, null, null, false);
  }

  Health with(Ages told, Clocks read) {
    return new Health(isHealthy, detail, told, read, isWarming);
  }

  Health withWarming(boolean warming) {
    return new Health(isHealthy, detail, ages, clocks, warming);
  }
}
