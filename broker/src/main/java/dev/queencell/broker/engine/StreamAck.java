package dev.queencell.broker.engine;

import dev.queencell.broker.store.Slice;

/**
 * The acknowledgement of a stream's cycle, which counts messages from the cursor instead of naming
 * them. The lease must be alive and the caller's.
 *
 * @param partition must exist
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

  /** The messages that were completed, and whether the lease has ended. */
  public record Done(int count, boolean leaseReleased) {}
}
