package dev.queencell.broker.engine;

/**
 * The bounds of the writer's pause between commits, and of the holds of requests.
 *
 * @param cpus that commits may take. A commit counts with its whole duration, because the CPU time
 *     of PostgreSQL can't be seen from here.
 * @param waitMsMax between the end of a commit and the next one
 * @param pollHoldMs how long a pop without a wait may be held for the next messages
 * @param pushHoldMs how long the answer to a push may be held in a full cell
 * @param load the share of the cell's CPU up to which waits are shortened; 0 never shortens them
 */
public record PaceConfig(double cpus, int waitMsMax, int pollHoldMs, int pushHoldMs, double load) {
  public static final int PERCENT_DEFAULT = 20;
  public static final int WAIT_MS_DEFAULT = 4;
  public static final int POLL_HOLD_MS_DEFAULT = 50;
  public static final int PUSH_HOLD_MS_DEFAULT = 10_000;

  /** Spare CPU stays spare: the cell's use then tells how full it is, and a burst finds room. */
  public static final int LOAD_PERCENT_DEFAULT = 0;

  public static final PaceConfig DEFAULT =
      of(
          PERCENT_DEFAULT,
          WAIT_MS_DEFAULT,
          POLL_HOLD_MS_DEFAULT,
          PUSH_HOLD_MS_DEFAULT,
          LOAD_PERCENT_DEFAULT);

  /** A pace that holds no push, and takes no notice of spare CPU. */
  public PaceConfig(double cpus, int waitMsMax, int pollHoldMs) {
    this(cpus, waitMsMax, pollHoldMs, 0, 0);
  }

  /** A share of the processors that this JVM may use. */
  public static PaceConfig of(
      int percent, int waitMsMax, int pollHoldMs, int pushHoldMs, int loadPercent) {
    return new PaceConfig(
        Runtime.getRuntime().availableProcessors() * percent / 100.0,
        waitMsMax,
        pollHoldMs,
        pushHoldMs,
        loadPercent / 100.0);
  }
}
