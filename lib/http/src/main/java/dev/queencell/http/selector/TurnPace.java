package dev.queencell.http.selector;

import dev.queencell.platform.share.Throttle;

/**
 * Decides how long a selector waits before the next iteration (turn) of its event loop, in order to
 * batch requests. Thousands of clients that each send seldom would wake the selector and the broker
 * for nearly every request. So a selector that uses more than its share of the CPUs waits briefly,
 * and lets requests accumulate.
 *
 * <p>The longest wait grows with the number of connections. With few connections a selector never
 * waits, since clients that each await their response give nothing to batch.
 */
final class TurnPace {
  /** The part of the process's CPUs that a selector may keep busy without waiting. */
  static final double CPU_SHARE = 0.17;

  /** The longest idle time that is saved up for later turns. */
  private static final long CREDIT_NANOS = 50_000_000;

  /** A selector with no more connections never waits. */
  private static final int FEW_CONNECTIONS = 500;

  private static final long WAIT_NANOS_PER_CONNECTION = 12_000;

  /** A message waits for two turns. A longer wait would save no further CPU. */
  private static final long WAIT_NANOS_MAX = 4_000_000;

  /** A shorter wait costs more than it saves. */
  private static final long WAIT_NANOS_MIN = 500_000;

  private final Throttle pace;
  private long turnStartNanos;

  TurnPace(double cpus, long nanoTime) {
    this.pace = Throttle.ofCpus(cpus, CREDIT_NANOS, nanoTime);
    this.turnStartNanos = nanoTime;
  }

  void beginTurn(long nanoTime) {
    turnStartNanos = nanoTime;
  }

  /**
   * Charges the turn, and returns the wait before the next one. The turn counts towards the longest
   * wait, so a selector that can hardly keep up never waits.
   */
  long endTurn(int connections, long nanoTime) {
    long turnNanos = nanoTime - turnStartNanos;
    long intervalNanos =
        Math.clamp((connections - FEW_CONNECTIONS) * WAIT_NANOS_PER_CONNECTION, 0, WAIT_NANOS_MAX);
    pace.take(turnNanos, turnStartNanos);
    pace.limitWait(intervalNanos, nanoTime);
    long waitNanos = Math.min(pace.waitNanos(nanoTime), intervalNanos - turnNanos);
    return waitNanos < WAIT_NANOS_MIN ? 0 : waitNanos;
  }
}
