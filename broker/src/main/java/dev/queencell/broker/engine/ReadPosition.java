package dev.queencell.broker.engine;

import java.time.Instant;

/**
 * How far a group is in a partition. The status of each message follows from it.
 *
 * @param committed the highest completed offset
 * @param leaseEnd the last leased offset; -1 without a live lease
 */
public record ReadPosition(String group, long committed, long leaseEnd, Instant leaseExpiresAt) {
  public boolean isQueueMode() {
    return group.equals(PopRequest.QUEUE_MODE);
  }
}
