package dev.queencell.proxy.limit;

import java.util.concurrent.TimeUnit;

/**
 * Keeps a tenant's producers from starving its consumers of rate-limit tokens. Pushes and pops
 * share the token buckets, so producers that never pause would take every token. Each token that a
 * push takes therefore lets pops overdraw the bucket by one, up to the burst size. The overdraft
 * delays later pushes, so the plan's rates hold, and a tenant over its limit can still drain its
 * queues.
 *
 * <p>Thread-safe.
 */
final class ConsumerCredit {
  /** A pop still open after this time is a long poll, and its batch is offered to others. */
  private static final long PROMISE_NS = TimeUnit.MILLISECONDS.toNanos(500);

  private long requests;
  private long messages;
  private long promised;
  private long promisedAtNs;

  synchronized void earnRequests(long count, long burst) {
    requests = Math.min(burst, requests + count);
  }

  synchronized void earnMessages(long count, long burst) {
    messages = Math.min(burst, messages + count);
  }

  /** Takes the credit for one pop; false when there is none. */
  synchronized boolean spendRequest() {
    if (requests == 0) {
      return false;
    }
    requests--;
    return true;
  }

  synchronized boolean hasMessages() {
    return messages > 0;
  }

  synchronized void spendMessages(long count) {
    messages = Math.max(0, messages - count);
  }

  /**
   * The batch of a pop, from 1 to {@code wanted}. Pops that run together share the tokens.
   *
   * @param tokens in the bucket of messages
   */
  synchronized long promise(long wanted, long tokens, long nowNs) {
    if (promised == 0 || nowNs - promisedAtNs >= PROMISE_NS) {
      promised = 0;
      promisedAtNs = nowNs;
    }
    long batch = Math.clamp(Math.max(tokens, messages) - promised, 1, wanted);
    promised += batch;
    return batch;
  }

  /** The pop that was promised this batch has ended. */
  synchronized void release(long batch) {
    promised = Math.max(0, promised - batch);
  }
}
