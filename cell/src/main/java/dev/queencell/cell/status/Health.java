package dev.queencell.cell.status;

/**
 * The answer of a process to the question whether it is well.
 *
 * @param detail what it said beyond yes, or why not; may be empty
 * @param ages in the service's database; null when it told none
 */
record Health(boolean isHealthy, String detail, Ages ages) {
  static Health well(String detail) {
    return new Health(true, detail, null);
  }

  static Health unwell(String detail) {
    return new Health(false, detail, null);
  }

  Health with(Ages told) {
    return new Health(isHealthy, detail, told);
  }
}
