package dev.queencell.broker.engine;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Objects;

/**
 * Reads the resource usage of the brokers' writer threads, which does not depend on the machine's
 * load.
 */
final class WriterThreads {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private WriterThreads() {}

  /** Heap that the writer which started last has allocated. The JVM's shared engine has one too. */
  static long allocatedBytes() {
    return THREADS.getThreadAllocatedBytes(
        Arrays.stream(THREADS.getThreadInfo(THREADS.getAllThreadIds()))
            .filter(Objects::nonNull)
            .filter(info -> info.getThreadName().equals("writer"))
            .mapToLong(info -> info.getThreadId())
            .max()
            .orElseThrow());
  }
}
