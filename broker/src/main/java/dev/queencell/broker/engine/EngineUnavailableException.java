package dev.queencell.broker.engine;

import java.io.Serial;

/**
 * This broker can't decide now: it is a standby, taking over, or without its database, disk space
 * or memory.
 */
public final class EngineUnavailableException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final String ownerUrl;
  private final Work work;

  /** What is known of the work that was asked for. */
  private enum Work {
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
    NO_ROOM_TO_LOAD,
    /** Not done: its tenant may have no new queue, group or partition, since the ledger is full. */
    MEMORY_FULL,
    IN_DOUBT
  }

  /**
   * Nothing was done.
   *
   * @param ownerUrl where the owner serves, when another broker owns the database; null otherwise
   */
  public EngineUnavailableException(String why, String ownerUrl) {
    this(why, ownerUrl, Work.NOT_DONE);
  }

  private EngineUnavailableException(String why, String ownerUrl, Work work) {
    super(why, null, false, false);
    this.ownerUrl = ownerUrl;
    this.work = work;
  }

  /** The work was sent to the database, and nobody can tell whether it was done. */
  public static EngineUnavailableException inDoubt(String why) {
    return new EngineUnavailableException(why, null, Work.IN_DOUBT);
  }

  /** The term ended before anything of the work was done. */
  public static EngineUnavailableException termOver() {
    return new EngineUnavailableException(
        "the broker is reloading its state", null, Work.LEFT_TO_THE_NEXT_TERM);
  }

  /** The work's tenant moves to or from another cell, or is gone for good. */
  public static EngineUnavailableException moving(boolean gone) {
    return new EngineUnavailableException(
        "the cluster is moving to another cell", null, gone ? Work.MOVED : Work.MOVING);
  }

  /** The work would store more, and the disk has no room for its tenant. */
  public static EngineUnavailableException diskFull() {
    return new EngineUnavailableException(
        "the cell's disk is full; pops, acknowledgements and deletions still work",
        null,
        Work.DISK_FULL);
  }

  /** The work's tenant is not in memory, and its last load has failed. */
  public static EngineUnavailableException notLoaded() {
    return new EngineUnavailableException(
        "the broker can't load the cluster's queues; its log says why", null, Work.NOT_LOADED);
  }

  /** The work's tenant is not in memory, and no other tenant can leave it now. */
  public static EngineUnavailableException noCapacityToLoad() {
    return new EngineUnavailableException(
        "the broker has no memory for the cluster's queues now", null, Work.NO_ROOM_TO_LOAD);
  }

  /** Whether the work's tenant is not in memory, for either reason. */
  public boolean isForLoad() {
    return work == Work.NOT_LOADED || work == Work.NO_ROOM_TO_LOAD;
  }

  public boolean isForFailedLoad() {
    return work == Work.NOT_LOADED;
  }

  /** The work would make a queue, a group or a partition, and the ledger has no room for it. */
  public static EngineUnavailableException memoryFull() {
    return new EngineUnavailableException(PushOutcome.MEMORY_FULL.text(), null, Work.MEMORY_FULL);
  }

  public boolean isForMemory() {
    return work == Work.MEMORY_FULL;
  }

  /** Whether the cell works, and only has no room on its disk or in its memory for the work. */
  public boolean isForCapacity() {
    return isForDisk() || isForMemory();
  }

  public boolean isForDisk() {
    return work == Work.DISK_FULL;
  }

  /** Whether a move of the work's tenant is the cause. */
  public boolean isForMove() {
    return work == Work.MOVING || work == Work.MOVED;
  }

  /** Whether the work's tenant has left this cell for good. */
  public boolean hasMoved() {
    return work == Work.MOVED;
  }

  /** Whether the work may have been done all the same. */
  public boolean inDoubt() {
    return work == Work.IN_DOUBT;
  }

  /** Whether the work may be given to the next term as it is. */
  public boolean isForNextTerm() {
    return work == Work.LEFT_TO_THE_NEXT_TERM;
  }

  public String ownerUrl() {
    return ownerUrl;
  }
}
