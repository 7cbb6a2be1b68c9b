package dev.queencell.chaos;

/**
 * The pass or fail result of one checking client (a witness) in a fault-injection run, with its
 * reason.
 */
record WitnessVerdict(String witness, boolean passes, String reason) {
  String text() {
    return (passes ? "PASS: " : "FAIL: ") + reason;
  }
}
