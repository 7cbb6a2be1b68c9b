package dev.queencell.broker.engine;

import java.lang.management.ManagementFactory;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Runs random histories, each from a seed of its own. {@code -Dqueencell.seed=N} runs only the
 * history of that seed, and {@code -Dqueencell.histories=N} runs another number of them.
 */
final class Seeds {
  interface History {
    void run(long seed) throws Exception;
  }

  private Seeds() {}

  /** Prints the seeds and the speed; a failure names its seed. */
  static void run(String name, int histories, History history) {
    Long only = Long.getLong("queencell.seed");
    long first = only == null ? ThreadLocalRandom.current().nextLong(1L << 40) : only;
    int count = only == null ? Integer.getInteger("queencell.histories", histories) : 1;
    System.out.printf("%s: seeds %d to %d%n", name, first, first + count - 1);
    var threads = ManagementFactory.getThreadMXBean();
    long cpuNanos = threads.getCurrentThreadCpuTime();
    long startNanos = System.nanoTime();
    for (long seed = first; seed < first + count; seed++) {
      try {
        history.run(seed);
      } catch (Exception | AssertionError e) {
        throw new AssertionError("repeat with -Dqueencell.seed=%d: %s".formatted(seed, e), e);
      }
    }
    System.out.printf(
        "%s: %.0f histories a minute, %.0f a minute of this thread's CPU%n",
        name,
        count * 6e10 / (System.nanoTime() - startNanos),
        count * 6e10 / (threads.getCurrentThreadCpuTime() - cpuNanos));
  }
}
