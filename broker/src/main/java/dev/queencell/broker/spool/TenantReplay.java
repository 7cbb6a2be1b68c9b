package dev.queencell.broker.spool;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Replays one tenant's share of a batch of pushes, buffered on disk during an outage, into the
 * database, retrying with exponential backoff. Each {@link ReplayAttempt} runs on a virtual thread,
 * so the attempts of many tenants share commits. Never blocks; used by the replay thread.
 */
final class TenantReplay {
  private static final int REJECTIONS_MAX = 5;
  private static final long BACKOFF_MS_MAX = 2_000;

  /**
   * The backoff after a first rejection, in retry intervals; each further one quadruples it. The
   * backoff is long because a commit that PostgreSQL rejects makes the broker reload its state.
   */
  private static final int REJECTION_INTERVALS = 10;

  final UUID tenant;

  /** The records that are not stored yet, those of a running attempt included. */
  List<Batch.Entry> entries = List.of();

  private final Spool spool;
  private final Replay.Destination destination;
  private final long retryMs;
  private CompletableFuture<ReplayAttempt> running;
  private int rejections;
  private long backoffMs;
  private long retryAtNanos = System.nanoTime();
  private boolean isDiskFull;

  TenantReplay(Spool spool, Replay.Destination destination, long retryMs, UUID tenant) {
    this.spool = spool;
    this.destination = destination;
    this.retryMs = retryMs;
    this.tenant = tenant;
  }

  /** Whether no attempt runs and the backoff is over. */
  boolean isDue() {
    return running == null && System.nanoTime() - retryAtNanos >= 0;
  }

  boolean isRunning() {
    return running != null;
  }

  /** Whether the last attempt has left records behind. */
  boolean isFailing() {
    return backoffMs > 0;
  }

  boolean isDiskFull() {
    return isDiskFull;
  }

  void startIfDue() {
    if (isDue() && !entries.isEmpty()) {
      var attempt = new ReplayAttempt(destination, tenant, rejections + 1 == REJECTIONS_MAX);
      running = attempt.start(entries, spool.failed);
      var _ = running.whenComplete((_, _) -> spool.wakeReplay());
    }
  }

  /** Collects the result of a finished attempt; true when no record is left. */
  boolean collect() {
    if (running != null && running.isDone()) {
      var ended = running;
      running = null;
      var attempt = ended.join();
      entries = attempt.remaining;
      isDiskFull = attempt.isDiskFull;
      backOff(attempt.rejection != null);
    }
    return entries.isEmpty();
  }

  private void backOff(boolean wasRejected) {
    if (entries.isEmpty()) {
      rejections = 0;
      backoffMs = 0;
    } else if (wasRejected && rejections + 1 < REJECTIONS_MAX) {
      backoffMs = (REJECTION_INTERVALS * retryMs) << (2 * rejections++);
    } else {
      backoffMs = Math.max(retryMs, Math.min(2 * backoffMs, BACKOFF_MS_MAX));
    }
    retryAtNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backoffMs);
  }
}
