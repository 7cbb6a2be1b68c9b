package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.store.QueueOptions;

/**
 * The expiry of an unacknowledged lease, whose consumer may have crashed on a poison message. By
 * default an expiry costs no retry. Where a queue has expired leases counted, the message is given
 * up in the end, so that what stands behind it is delivered. Nobody knows which message it was of a
 * lease for several: those come again one by one, and only a lease for a single one is held against
 * it.
 *
 * <p>What is counted beyond {@code retryLimit} is in memory only: a new owner begins anew. Used by
 * the writer's thread.
 */
final class LeaseExpiry {
  private LeaseExpiry() {}

  /**
   * The cursor's state after the expiry.
   *
   * @param retries counted towards {@code retryLimit}
   * @param unanswered leases in a row that have ended so
   * @param oneByOne what it was for comes again in leases for one message each
   * @param givesUp on the message that it was for
   */
  record Decision(int retries, int unanswered, boolean oneByOne, boolean givesUp) {}

  /**
   * Decides; pure.
   *
   * @param single the lease was for one message
   */
  static Decision decide(QueueOptions options, boolean single, int retries, int unanswered) {
    if (options.countsDeliveries()) {
      boolean spent = retries >= options.retryLimit();
      return single
          ? new Decision(spent ? retries : retries + 1, 0, false, spent)
          : new Decision(retries, 0, true, false);
    }
    int most = options.unansweredMax();
    if (most == 0) {
      return new Decision(retries, 0, false, false);
    }
    int now = Math.min(unanswered + 1, most);
    return new Decision(retries, now, !single && now >= most - 1, single && now == most);
  }

  /** The error of a dead letter that its expired leases have made. */
  static String cause(QueueOptions options, int unanswered) {
    return options.countsDeliveries()
        ? "Retries exhausted: the lease of the last delivery expired without an acknowledgement"
        : "%d leases in a row expired without an acknowledgement".formatted(unanswered + 1);
  }
}
