package dev.queencell.proxy.limit;

import java.util.concurrent.TimeUnit;

/**
 * What a cluster's pops may take beyond its buckets. Pushes and pops share the buckets, so
 * producers that never pause would leave the consumers nothing. Each token that a push takes
 * therefore lets pops overdraw by one, up to a burst. The overdraft holds back later pushes, so
 * that the rates stay true and a cluster over its limit still drains.
 *
 * <p>Thread-safe.
 */
final class ConsumerCredit {
  /** A pop that has not answered by then is waiting, and its batch is offered to others. */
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
