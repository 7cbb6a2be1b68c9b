package dev.queencell.loader.pace;

/**
 * Maps each scheduled push (an event) to its tenant and partition. A pure function, so that any
 * number of pacer threads agree without coordination.
 */
public interface Aim {
  /** The tenant's index. */
  default int tenant(long event) {
    return 0;
  }

  /** Whether the event takes place. An event that does not is neither offered nor shed. */
  default boolean occurs(long event, long sinceStartNanos) {
    return true;
  }

  /** The partition's index, for an event due this long after the schedule's start. */
  int partition(long event, long sinceStartNanos);
}
