package dev.queencell.broker.engine;

/**
 * Limits on how long the writer pauses between commits, and how long it may delay responses.
 *
 * @param cpus that commits may take, with an estimate for PostgreSQL's part
 * @param waitMsMax between the end of a commit and the next one
 * @param pollHoldMs how long a pop without a wait may be held for the next messages
 * @param pushHoldMs how long the response to a push may be delayed under overload
 */
public record PaceConfig(double cpus, int waitMsMax, int pollHoldMs, int pushHoldMs) {
  public static final int PERCENT_DEFAULT = 20;
  public static final int WAIT_MS_DEFAULT = 4;
  public static final int POLL_HOLD_MS_DEFAULT = 50;
  public static final int PUSH_HOLD_MS_DEFAULT = 10_000;

  /** A share of the processors that this JVM may use. */
  public static PaceConfig of(int percent, int waitMsMax, int pollHoldMs, int pushHoldMs) {
    return new PaceConfig(
        Runtime.getRuntime().availableProcessors() * percent / 100.0,
        waitMsMax,
        pollHoldMs,
        pushHoldMs);
  }
}
