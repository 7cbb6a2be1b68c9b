package dev.queencell.broker.writer;

import dev.queencell.broker.store.QueueCount;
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

  /** Ends a cursor's lease whose deadline has passed. */
  static void expired(Deliveries delivery, SpanCursor cursor) {
    var lease = cursor.lease;
    boolean single = cursor.group.conflation || lease.end <= cursor.nextWanted();
    var options = cursor.partition.queue.options;
    var decision = decide(options, single, cursor.retries, cursor.unanswered);
    delivery.history.add(cursor.partition.queue, QueueCount.FAILURES, 1);
    if (decision.givesUp()) {
      giveUp(delivery, cursor, lease, new DeadLetterFiling());
      return;
    }
    delivery.leases.release(cursor);
    cursor.unanswered = decision.unanswered();
    if (decision.oneByOne()) {
      cursor.singlyUpTo = lease.end;
    }
    if (decision.retries() != cursor.retries) {
      cursor.retries = decision.retries();
      delivery.commit.dirty(cursor);
    }
    delivery.ready(cursor);
  }

  /**
   * Takes a message away: as a dead letter, or without a trace where the queue keeps none. Its last
   * lease holds the partition while the message is read; whoever moves the cursor meanwhile is
   * right.
   */
  private static void giveUp(
      Deliveries delivery, SpanCursor cursor, Lease lease, DeadLetterFiling poison) {
    boolean files = cursor.partition.queue.options.deadLetters();
    Runnable again = () -> giveUp(delivery, cursor, lease, poison);
    if (cursor.lease != lease || (files && poison.reads(delivery, cursor, lease.end, again))) {
      return;
    }
    if (!files) {
      cursor.pass(lease.end);
    } else if (poison.holds(lease.end)) {
      int leases = Math.max(cursor.retries, cursor.unanswered) + 1;
      poison.file(
          delivery,
          cursor,
          lease.end,
          cause(cursor.partition.queue.options, cursor.unanswered),
          leases);
      cursor.pass(lease.end);
    }
    delivery.leases.release(cursor);
    delivery.commit.dirty(cursor);
    delivery.ready(cursor);
  }

  /** The error of a dead letter that its expired leases have made. */
  static String cause(QueueOptions options, int unanswered) {
    return options.countsDeliveries()
        ? "Retries exhausted: the lease of the last delivery expired without an acknowledgement"
        : "%d leases in a row expired without an acknowledgement".formatted(unanswered + 1);
  }
}
