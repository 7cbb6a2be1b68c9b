package dev.queencell.broker.engine;

import java.util.List;
import java.util.UUID;

/**
 * A stream processor's request to lease partitions in which its group has nothing left to read, so
 * that it can close their windows while no other process changes their state.
 *
 * @param leaseId covers all partitions that are claimed
 * @param partitions as the client knows them, perhaps from before its tenant moved here
 */
public record StreamClaim(
    String queue, String group, UUID leaseId, int seconds, List<PartitionId> partitions) {

  /** What a claim has found in one partition. */
  public enum Status {
    CLAIMED,
    /** The partition is leased, or can't be leased now. */
    BUSY,
    /** The group has messages to read there, or has never read there. */
    BACKLOG,
    /** The queue has no such partition. */
    MISSING
  }

  /** The status of one partition, and its name, which is null if it is missing. */
  public record Outcome(Status status, String partition) {}
}
