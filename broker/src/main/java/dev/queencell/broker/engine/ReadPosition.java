package dev.queencell.broker.engine;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.function.LongPredicate;

/**
 * A snapshot of a consumer group's position in a partition, from which the status of each message
 * (pending, leased or completed) is derived.
 */
public sealed interface ReadPosition {
  String group();

  boolean hasCompleted(long offset);

  /** The end of the live lease on a message; null without one. */
  Instant leaseExpiresAt(long offset);

  default boolean isQueueMode() {
    return group().equals(PopRequest.QUEUE_MODE);
  }

  /**
   * A group's position on a queue that leases ranges of consecutive offsets.
   *
   * @param committed the highest completed offset
   * @param leaseEnd the last leased offset; -1 without a live lease
   */
  record Span(String group, long committed, long leaseEnd, Instant expiresAt)
      implements ReadPosition {
    @Override
    public boolean hasCompleted(long offset) {
      return offset <= committed;
    }

    @Override
    public Instant leaseExpiresAt(long offset) {
      return offset > committed && offset <= leaseEnd ? expiresAt : null;
    }
  }

  /**
   * A group's position on a queue with a lease for each message.
   *
   * @param offsets of the open messages, ascending
   * @param heldUntilMicros for each of them the end of its lease by the wall clock; 0 without a
   *     live lease
   * @param deferred matches the offsets of further open messages, which wait outside of memory
   */
  record Open(
      String group, long handedOut, long[] offsets, long[] heldUntilMicros, LongPredicate deferred)
      implements ReadPosition {
    @Override
    public boolean hasCompleted(long offset) {
      return offset <= handedOut
          && Arrays.binarySearch(offsets, offset) < 0
          && !deferred.test(offset);
    }

    @Override
    public Instant leaseExpiresAt(long offset) {
      int at = Arrays.binarySearch(offsets, offset);
      return at < 0 || heldUntilMicros[at] == 0
          ? null
          : Instant.EPOCH.plus(heldUntilMicros[at], ChronoUnit.MICROS);
    }
  }
}
