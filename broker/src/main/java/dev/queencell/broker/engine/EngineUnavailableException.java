package dev.queencell.broker.engine;

import java.io.Serial;

/**
 * Thrown when this broker can't process a request now: it is a standby, is loading, lacks its
 * database, disk space or memory, or the tenant is moving. Unless {@link #inDoubt()}, nothing was
 * done.
 */
public final class EngineUnavailableException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final String ownerUrl;
  private final Reason reason;

  /** Why a command was refused, and whether it may have been applied all the same. */
  private enum Reason {
    NOT_DONE,
    /** Not done, and the next term may do it. */
    LEFT_TO_THE_NEXT_TERM,
    /** Not done: its tenant is on the way to or from another cell. */
    MOVING,
    /** Not done: its tenant lives in another cell. */
    MOVED,
    /** Not done: its tenant's data may not grow, since the disk is full. */
    DISK_FULL,
    /** Not done: its tenant's queues can't be loaded. */
    NOT_LOADED,
    /** Not done: tenants that are in use leave no memory for its tenant's queues. */
    NO_MEMORY_TO_LOAD,
    /** Not done: its tenant may have no new queue, group or partition, for lack of memory. */
    MEMORY_FULL,
    IN_DOUBT
  }

  /**
   * Nothing was done.
   *
   * @param ownerUrl where the owner serves, when another broker owns the database; null otherwise
   */
  public EngineUnavailableException(String why, String ownerUrl) {
    this(why, ownerUrl, Reason.NOT_DONE);
  }

  private EngineUnavailableException(String why, String ownerUrl, Reason reason) {
    super(why, null, false, false);
    this.ownerUrl = ownerUrl;
    this.reason = reason;
  }

  /** The command was sent to the database, and its outcome is unknown. */
  public static EngineUnavailableException inDoubt(String why) {
    return new EngineUnavailableException(why, null, Reason.IN_DOUBT);
  }

  /** The term ended before the command had any effect. */
  public static EngineUnavailableException termOver() {
    return new EngineUnavailableException(
        "the broker is reloading its state", null, Reason.LEFT_TO_THE_NEXT_TERM);
  }

  /** The command's tenant moves to or from another cell, or is gone for good. */
  public static EngineUnavailableException moving(boolean gone) {
    return new EngineUnavailableException(
        "the cluster is moving to another cell", null, gone ? Reason.MOVED : Reason.MOVING);
  }

  /** The command would store more, and the disk is too full for its tenant. */
  public static EngineUnavailableException diskFull() {
    return new EngineUnavailableException(
        "the cell's disk is full; pops, acknowledgements and deletions still work",
        null,
        Reason.DISK_FULL);
  }

  /** The command's tenant is not in memory, and its last load has failed. */
  public static EngineUnavailableException notLoaded() {
    return new EngineUnavailableException(
        "the broker can't load the cluster's queues; its log says why", null, Reason.NOT_LOADED);
  }

  /** The command's tenant is not in memory, and no other tenant can be unloaded now. */
  public static EngineUnavailableException noCapacityToLoad() {
    return new EngineUnavailableException(
        "the broker has no memory for the cluster's queues now", null, Reason.NO_MEMORY_TO_LOAD);
  }

  /** Whether the command's tenant is not in memory, for either reason. */
  public boolean isForLoad() {
    return reason == Reason.NOT_LOADED || reason == Reason.NO_MEMORY_TO_LOAD;
  }

  public boolean isForFailedLoad() {
    return reason == Reason.NOT_LOADED;
  }

  /** The command would create a queue, a group or a partition beyond the memory budget. */
  public static EngineUnavailableException memoryFull() {
    return new EngineUnavailableException(PushOutcome.MEMORY_FULL.text(), null, Reason.MEMORY_FULL);
  }

  public boolean isForMemory() {
    return reason == Reason.MEMORY_FULL;
  }

  /** Whether the cell works, and only lacks the disk space or memory for the command. */
  public boolean isForCapacity() {
    return isForDisk() || isForMemory();
  }

  public boolean isForDisk() {
    return reason == Reason.DISK_FULL;
  }

  /** Whether a move of the command's tenant is the cause. */
  public boolean isForMove() {
    return reason == Reason.MOVING || reason == Reason.MOVED;
  }

  /** Whether the command's tenant has left this cell for good. */
  public boolean hasMoved() {
    return reason == Reason.MOVED;
  }

  /** Whether the command may have been applied all the same. */
  public boolean inDoubt() {
    return reason == Reason.IN_DOUBT;
  }

  /** Whether the command may be retried unchanged in the next term. */
  public boolean isForNextTerm() {
    return reason == Reason.LEFT_TO_THE_NEXT_TERM;
  }

  public String ownerUrl() {
    return ownerUrl;
  }
}
