package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Slice;

/**
 * The acknowledgement with which a stream processor commits a batch. It gives a number of messages
 * from the cursor on, instead of their ids. The lease must be alive and the caller's.
 *
 * @param transactionId of one of the completed messages; null for none
 * @param completed false frees the lease, leaves the cursor and costs no retry
 * @param count messages to complete; the lease stays on the rest, if there is one
 */
public record StreamAck(
    PartitionId partition,
    String group,
    String leaseId,
    Slice transactionId,
    boolean completed,
    int count) {

  /**
   * The result of a stream's acknowledgement: the messages completed, and whether the lease ended.
   */
  public record Done(int count, boolean leaseReleased) {}
}
