package dev.queencell.broker.host;

import java.util.Optional;
import java.util.concurrent.ExecutorService;

/**
 * The sources of nondeterminism in the broker's queue logic: time, threads, randomness and CPU
 * load. A simulation test substitutes them all, and so can reproduce a run exactly.
 */
public interface Host {
  /** The process that the broker runs in. */
  static Host system() {
    return SystemHost.INSTANCE;
  }

  Clock clock();

  /** A seed for the random part of ids; another one with each call. */
  long randomSeed();

  /** Runs a term's cold reads one at a time, and drops those that come after its shutdown. */
  ExecutorService newReadExecutor();

  /**
   * Writes a term's commits while its writer decides the next one; empty where the writer writes
   * them itself.
   */
  Optional<ExecutorService> newJournalExecutor();

  /** The CPU time that the calling thread has used. */
  long threadCpuNanos();

  /** A gauge of whether the cell has CPU to spare, for one term. */
  CpuGauge newCpuGauge();

  /** How many rows of a tenant one pass of the writer loads: some milliseconds' worth. */
  default int loadStepRows() {
    return 5_000;
  }

  /** A commit with at least this many changed cursors appends them to the cursor log. */
  default int loggedCursorsMin() {
    return 8;
  }

  default PagingSizes pagingSizes() {
    return Boolean.getBoolean("queencell.pageOutAtOnce") ? PagingSizes.AT_ONCE : PagingSizes.USUAL;
  }

  /** For tests: whether a tenant is unloaded as soon as it has nothing in progress. */
  default boolean unloadsAtOnce() {
    return Boolean.getBoolean("queencell.unloadAtOnce");
  }

  /**
   * A command was put into the writer's inbox. A writer with its own thread wakes by itself; one
   * that a test steps may be run here, before the caller blocks for its result.
   */
  default void commandArrived() {}
}
