package dev.queencell.broker.host;

import java.util.Optional;
import java.util.concurrent.ExecutorService;

/**
 * The sources of a writer's nondeterminism: time, threads, chance and the load of the CPU. A
 * simulation supplies them all, and so repeats a run exactly.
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

  /** Tells a term whether the cell has CPU to spare. */
  CpuGauge newCpuGauge();

  /** How many rows of a tenant a pass of the writer takes into memory: some milliseconds' worth. */
  default int loadStepRows() {
    return 5_000;
  }

  /** From so many changed cursors on, a commit appends them to the cursor log. */
  default int loggedCursorsMin() {
    return 8;
  }

  default PagingSizes pagingSizes() {
    return Boolean.getBoolean("queencell.pageOutAtOnce") ? PagingSizes.AT_ONCE : PagingSizes.USUAL;
  }

  /** For tests: whether a tenant is unloaded as soon as nothing of it is under way. */
  default boolean unloadsAtOnce() {
    return Boolean.getBoolean("queencell.unloadAtOnce");
  }

  /**
   * Work was put into the writer's inbox. A writer with a thread of its own wakes by itself; one
   * that is stepped may be run here, before the caller blocks for its answer.
   */
  default void workArrived() {}
}
