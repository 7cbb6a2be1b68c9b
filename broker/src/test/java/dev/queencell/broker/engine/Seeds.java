package dev.queencell.broker.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.testsupport.TestSeed;
import dev.queencell.testsupport.TestSize;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Runs random histories, each from a seed of its own. {@code -Dqueencell.seed=N} runs only the
 * history of that seed, and {@code -Dqueencell.histories=N} runs another number of them, from that
 * seed on if both are set.
 */
public final class Seeds {
  /** The merge gate runs a fifth of the histories. */
  private static final int GATE_DIVISOR = 5;

  /** A randomized test that runs from one seed. */
  public interface History {
    /** Returns the responses that the clients got. */
    List<?> run(long seed) throws Exception;
  }

  private Seeds() {}

  /** Prints the seeds, the speed and a digest of all responses; a failure names its seed. */
  public static void run(String name, int histories, History history) {
    Long only = Long.getLong("queencell.seed");
    long first = TestSeed.get();
    int usual = TestSize.of(Math.ceilDiv(histories, GATE_DIVISOR), histories);
    int count = Integer.getInteger("queencell.histories", only == null ? usual : 1);
    var digest = new CRC32C();
    System.out.printf("%s: seeds %d to %d%n", name, first, first + count - 1);
    var threads = ManagementFactory.getThreadMXBean();
    long cpuNanos = threads.getCurrentThreadCpuTime();
    long startNanos = System.nanoTime();
    for (long seed = first; seed < first + count; seed++) {
      try {
        digest.update(history.run(seed).toString().getBytes(UTF_8));
      } catch (Exception | AssertionError e) {
        throw new AssertionError("repeat with -Dqueencell.seed=%d: %s".formatted(seed, e), e);
      }
    }
    System.out.printf("%s: digest %08x%n", name, digest.getValue());
    System.out.printf(
        "%s: %.0f histories a minute, %.0f a minute of this thread's CPU%n",
        name,
        count * 6e10 / (System.nanoTime() - startNanos),
        count * 6e10 / (threads.getCurrentThreadCpuTime() - cpuNanos));
  }
}
