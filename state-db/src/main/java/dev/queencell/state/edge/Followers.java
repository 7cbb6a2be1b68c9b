package dev.queencell.state.edge;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Tracks how far each proxy has applied the feed of changes to tenants and API keys, as of its last
 * poll. A call that changes a tenant's settings or revokes a key waits here for the proxies, so
 * that the caller's next request sees the change. A proxy that delays a call for too long is not
 * waited for until it polls again.
 *
 * <p>Thread-safe. Tracks only the proxies that poll this process.
 */
final class Followers {
  private record Poll(long appliedSeq, long atNs) {}

  private static final int FOLLOWERS_MAX = 256;
  private static final long APPLY_WAIT_MS = 2_000;
  private static final long SILENCE_NS_MAX =
      TimeUnit.MILLISECONDS.toNanos(ChangeFeed.WAIT_MAX_MS + APPLY_WAIT_MS);

  private final Map<UUID, Poll> polls = new HashMap<>();
  private long awaitedSeq;

  /** Records that a proxy has applied the feed up to a position. */
  synchronized void polled(UUID follower, long appliedSeq) {
    dropSilent();
    if (polls.size() < FOLLOWERS_MAX || polls.containsKey(follower)) {
      polls.put(follower, new Poll(appliedSeq, System.nanoTime()));
      notifyAll();
    }
  }

  /** Unregisters a proxy that is stopping. */
  synchronized void left(UUID follower) {
    polls.remove(follower);
    notifyAll();
  }

  /** Waits until all proxies have applied a change, for two seconds at most. */
  synchronized boolean awaitApplied(long seq) throws InterruptedException {
    dropSilent();
    awaitedSeq = Math.max(awaitedSeq, seq);
    notifyAll();
    await(APPLY_WAIT_MS, () -> polls.values().stream().allMatch(poll -> poll.appliedSeq() >= seq));
    return !polls.values().removeIf(poll -> poll.appliedSeq() < seq);
  }

  /**
   * Waits so that changes are batched, unless a call is waiting for a change after this position.
   */
  synchronized void gather(long afterSeq, long ms) throws InterruptedException {
    await(ms, () -> awaitedSeq > afterSeq);
  }

  private void dropSilent() {
    long nowNs = System.nanoTime();
    polls.values().removeIf(poll -> nowNs - poll.atNs() > SILENCE_NS_MAX);
  }

  private synchronized void await(long ms, BooleanSupplier done) throws InterruptedException {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
    while (!done.getAsBoolean() && deadlineNs - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNs - System.nanoTime());
    }
  }
}
