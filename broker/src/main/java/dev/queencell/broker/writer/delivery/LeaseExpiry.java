package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.storage.QueueOptions;

/**
 * Decides what happens to the messages of an expired lease, whose consumer may have crashed on a
 * poison message. By default an expiry costs no retry, but a message whose leases keep expiring
 * becomes a dead letter, so that later ones are delivered. To find the faulty message of a batch,
 * its messages are first redelivered with one lease each.
 *
 * @param retries the failures towards {@code retryLimit}; expiries only if {@code countsDeliveries}
 * @param unanswered the leases that have expired in a row; the queue's options bound them
 * @param oneByOne the messages are redelivered with one lease each
 * @param givesUp the lease's only message is dead-lettered or dropped
 */
public record LeaseExpiry(int retries, int unanswered, boolean oneByOne, boolean givesUp) {
  /** One expiry is ordinary: a killed worker causes it for all of its healthy jobs. */
  private static final int SUSPECT_EXPIRIES = 2;

  /** The counts after the expiry of a lease on a {@code single} message or on several. */
  public static LeaseExpiry decide(
      QueueOptions options, boolean single, int retries, int unanswered) {
    if (options.countsDeliveries()) {
      boolean spent = retries >= options.retryLimit();
      int expiries = Math.min(unanswered + 1, SUSPECT_EXPIRIES); // Here only isSuspect() needs it.
      return single
          ? new LeaseExpiry(spent ? retries : retries + 1, expiries, false, spent)
          : new LeaseExpiry(retries, expiries, true, false); // Nobody knows yet which one to blame.
    }
    int unansweredMax = options.unansweredMax();
    if (unansweredMax == 0) {
      return new LeaseExpiry(retries, 0, false, false);
    }
    int now = Math.min(unanswered + 1, unansweredMax); // A batch is split one expiry earlier.
    return new LeaseExpiry(
        retries, now, !single && now >= unansweredMax - 1, single && now == unansweredMax);
  }

  /** Whether the next expiry of a lease on a single message would give it up. */
  public boolean leavesOneTry(QueueOptions options) {
    return decide(options, /* single= */ true, retries, unanswered).givesUp;
  }

  /**
   * Whether a consumer should run nothing beside a message, in case the message crashes it. That
   * holds after two {@code expiries} in a row, and after one if the next would give the message up.
   */
  public static boolean isSuspect(QueueOptions options, int retries, int expiries) {
    boolean isLastTry = options.countsDeliveries() && retries >= options.retryLimit();
    return expiries >= (isLastTry ? 1 : SUSPECT_EXPIRIES);
  }
}
