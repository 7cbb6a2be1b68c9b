package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Objects;

/** What the threads of writers have used: a measure of work that no busy machine changes. */
final class WriterThreads {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private WriterThreads() {}

  /** Heap that all of them have allocated, ended ones left out. */
  static long allocatedBytes() {
    var writers =
        Arrays.stream(THREADS.getThreadInfo(THREADS.getAllThreadIds()))
            .filter(Objects::nonNull)
            .filter(info -> info.getThreadName().equals("writer"))
            .mapToLong(info -> THREADS.getThreadAllocatedBytes(info.getThreadId()))
            .toArray();
    assertTrue(writers.length > 0, "writers were found");
    return Arrays.stream(writers).sum();
  }
}
