package dev.queencell.measure.chaos;

/** What one witness found. */
record Verdict(String witness, boolean passes, String reason) {
  String text() {
    return (passes ? "PASS: " : "FAIL: ") + reason;
  }
}
