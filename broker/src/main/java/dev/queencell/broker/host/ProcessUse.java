package dev.queencell.broker.host;

import dev.queencell.platform.process.KernelFile;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;

/** This JVM's heap, uptime and machine. Thread-safe. */
public final class ProcessUse {
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  private ProcessUse() {}

  public static long heapBytes() {
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  public static long uptimeMs() {
    return ManagementFactory.getRuntimeMXBean().getUptime();
  }

  /** The machine's name. */
  public static String hostName() {
    return KernelFile.lines(HOST_NAME).stream().findFirst().orElse("localhost").strip();
  }
}
