package dev.queencell.loader.account;

/**
 * Tracks one partition of one tenant in a load run: which sequence numbers were issued, accepted,
 * delivered and completed. Thread-safe: producers and consumers share it.
 *
 * <p>Concurrent pushes to a partition have no defined order. So each message records which
 * sequences certainly precede it: those whose push had got its response when it was sent, and the
 * earlier ones of its own request. The only order violation is the first delivery of a sequence
 * that certainly precedes a message that was already delivered. All requests of a partition have
 * the same size.
 */
final class PartitionAccount {
  private static final long SEQUENCES_MAX = 1L << 32;

  private final SequenceSet accepted = new SequenceSet();
  private final SequenceSet delivered = new SequenceSet();
  private final SequenceSet completed = new SequenceSet();
  private final SequenceSet confirmed = new SequenceSet();
  private final boolean verify;
  private long issued;
  private int requestSize;
  private long acceptedCount;
  private long deliveredCount;
  private long highestDelivered = -1;

  /** Highest sequence that comes before a message that has been delivered. */
  private long mustHaveCome = -1;

  /** Makes an empty partition; one that doesn't verify keeps counts only. */
  PartitionAccount(boolean verify) {
    this.verify = verify;
  }

  /** Allocates sequence numbers; returns the first. */
  synchronized long issue(int count) {
    long base = issued;
    issued += count;
    requestSize = count;
    if (issued > SEQUENCES_MAX) {
      throw new IllegalStateException("more than 2^32 messages for one partition");
    }
    return base;
  }

  /** Takes over sequences that another account of the same messages has allocated. */
  synchronized void issuedElsewhere(long base, int count) {
    issued = Math.max(issued, base + count);
    requestSize = count;
  }

  synchronized long confirmedThrough() {
    return confirmed.through();
  }

  synchronized void accept(long sequence) {
    acceptedCount++;
    if (verify) {
      accepted.add(sequence);
    }
  }

  /** Records that the push of these sequences has ended, successfully or not. */
  synchronized void conclude(long base, int count) {
    for (long s = base; s < base + count; s++) {
      confirmed.add(s);
    }
  }

  /**
   * Records one delivery of a sequence; {@code confirmedThrough} and {@code base} are from its
   * stamp.
   */
  synchronized Column deliver(long sequence, long confirmedThrough, long base) {
    if (sequence < 0 || sequence >= issued) {
      return Column.NEVER_ISSUED;
    }
    if (verify && !delivered.add(sequence)) {
      return Column.DUPLICATE;
    }
    deliveredCount++;
    boolean late =
        (sequence <= mustHaveCome && accepted.contains(sequence))
            || delivered.containsAny(sequence + 1, base + requestSize - 1);
    highestDelivered = Math.max(highestDelivered, sequence);
    mustHaveCome = Math.max(mustHaveCome, confirmedThrough);
    return late ? Column.OUT_OF_ORDER : Column.DELIVERED;
  }

  /** The broker need not hold this message any longer: its ack was applied, or may have been. */
  synchronized void complete(long sequence) {
    if (verify && sequence >= 0 && sequence < issued) {
      completed.add(sequence);
    }
  }

  synchronized boolean wasDelivered(long sequence) {
    return delivered.contains(sequence);
  }

  /** Accepted so far and not delivered so far, as a quick upper bound without walking bitmaps. */
  synchronized long open() {
    return Math.max(0, acceptedCount - deliveredCount);
  }

  /** The memory of the sequence sets beyond their fixed part. */
  synchronized long setBytes() {
    return accepted.sizeBytes() + delivered.sizeBytes() + completed.sizeBytes();
  }

  /** How many accepted messages have not been delivered. */
  synchronized long undelivered() {
    return verify ? accepted.countWithout(delivered) : open();
  }

  /** How many accepted messages the broker still has to keep for the consumers. */
  synchronized long uncompleted() {
    return accepted.countWithout(completed);
  }

  /** The lowest sequences that were accepted and not delivered, unsigned. */
  synchronized int[] firstUndelivered() {
    return accepted.without(delivered).limit(DeliveryTracker.OFFENDERS_MAX).toArray();
  }

  /**
   * Delivered and not completed for certain. The broker counts these as queued too, so they must
   * not excuse a message that was not delivered.
   */
  synchronized long held() {
    return delivered.countWithout(completed);
  }

  synchronized long extra() {
    return delivered.countWithout(accepted);
  }

  synchronized long inFlight() {
    return issued - 1 - highestDelivered;
  }

  synchronized long acceptedCount() {
    return acceptedCount;
  }

  synchronized long deliveredCount() {
    return deliveredCount;
  }
}
