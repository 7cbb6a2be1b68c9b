package dev.queencell.platform.process;

import java.lang.management.ManagementFactory;

/** Reads the total bytes that this JVM has allocated on its heap since it started. Thread-safe. */
public final class JvmAllocation {
  private JvmAllocation() {}

  /** Bytes since the start, by all threads, those that have ended included; -1 when not counted. */
  public static long totalBytes() {
    return ManagementFactory.getPlatformMXBean(com.sun.management.ThreadMXBean.class)
        .getTotalThreadAllocatedBytes();
  }
}
