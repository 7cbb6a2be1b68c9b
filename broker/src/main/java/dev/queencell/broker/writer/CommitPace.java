package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PaceConfig;

/**
 * Decides how long the writer waits before its next commit. A commit costs far more than a request
 * in it, so under steady traffic the writer lets requests gather until commits take no more than a
 * share of the cell's CPU.
 *
 * <p>Waiting saves CPU at the cost of latency, so the longest wait follows the cell's load: it
 * shrinks to nothing while the load is below its aim, and grows back while the load is above.
 *
 * <p>The writer does not wait after a quiet moment, which leaves credit for a run of commits. It
 * also stops waiting when nothing gathers, since every client then waits for an answer before it
 * sends more. The {@link Inbox} ends a wait early for pressing work. Used by the writer's thread.
 */
final class CommitPace {
  /** The quiet time that later commits may spend. */
  private static final long CREDIT_NANOS = 50_000_000;

  /** Random arrivals leave some waits empty, but rarely so many in a row. */
  private static final int FUTILE_WAITS_MAX = 8;

  private static final int FUTILE_WAITS_AFTER_BREAK = 3;
  private static final long BREAK_NANOS = 250_000_000;
  private static final int WELL_SHARED_REQUESTS = 8;

  /** The kernel's period for a cap on CPU. */
  private static final long GAUGE_INTERVAL_NANOS = 100_000_000;

  /** From this share of the way between the aim and a full cell, waits are whole at once. */
  private static final double NEARLY_FULL = 0.7;

  /** A wait that spare CPU has cut below this often gathers nothing, whoever the clients are. */
  private static final long TELLING_WAIT_NANOS_MIN = 1_000_000;

  private final PaceConfig budget;
  private final CpuGauge gauge;
  private long gaugedNanos;

  /** The share of the longest wait that the cell's load calls for, from 0 to 1. */
  private double pressure = 1;

  private long dueNanos;
  private long breakEndNanos;
  private int futileWaits;

  CommitPace(PaceConfig budget, CpuGauge gauge, long nanoTime) {
    this.budget = budget;
    this.gauge = gauge;
    this.gaugedNanos = nanoTime;
    this.dueNanos = nanoTime - CREDIT_NANOS;
    this.breakEndNanos = nanoTime;
  }

  /**
   * Charges a commit to the budget. Many small requests share a commit well already, and their
   * consumers need two commits for each message, so the next wait is half as long at most.
   */
  void committed(long startNanos, long endNanos, int requests, long messages) {
    long tookNanos = endNanos - startNanos;
    long owedBefore = Math.max(dueNanos - startNanos, -CREDIT_NANOS);
    long owed = owedBefore + (long) (tookNanos / budget.cpus()) - tookNanos;
    // A cell that stays within the budget never waits, and need not read its gauge.
    if (owed > 0) {
      followLoad(endNanos);
    }
    boolean wellShared = requests >= WELL_SHARED_REQUESTS && messages <= requests;
    dueNanos = endNanos + Math.min(owed, waitNanosMax() / (wellShared ? 2 : 1));
  }

  private void followLoad(long nanoTime) {
    if (budget.load() > 0 && nanoTime - gaugedNanos >= GAUGE_INTERVAL_NANOS) {
      gaugedNanos = nanoTime;
      double excess = gauge.load() - budget.load();
      boolean nearlyFull = excess >= NEARLY_FULL * (1 - budget.load());
      pressure = nearlyFull ? 1 : Math.clamp(pressure + excess, 0, 1);
    }
  }

  private long waitNanosMax() {
    return (long) (pressure * budget.waitMsMax() * 1_000_000);
  }

  /** How long the next commit waits from now on. */
  long waitNanos(long nanoTime) {
    return nanoTime - breakEndNanos < 0 ? 0 : Math.max(0, dueNanos - nanoTime);
  }

  /**
   * Learns from a wait that ran to its end. The wait paid if its second half brought company.
   *
   * @param works that wait now
   * @param lastWriteNanos when the last push or acknowledgement came
   */
  void waited(long startNanos, long endNanos, int works, long lastWriteNanos) {
    if (pressure < 1 && endNanos - startNanos < TELLING_WAIT_NANOS_MIN) {
      return;
    }
    if (works > 1 && endNanos - lastWriteNanos < (endNanos - startNanos) / 2) {
      futileWaits = 0;
    } else if (works > 0 && ++futileWaits == FUTILE_WAITS_MAX) {
      futileWaits -= FUTILE_WAITS_AFTER_BREAK;
      breakEndNanos = endNanos + BREAK_NANOS;
    }
  }
}
