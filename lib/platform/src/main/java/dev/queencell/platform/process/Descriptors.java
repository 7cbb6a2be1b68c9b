package dev.queencell.platform.process;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Reads this process's limit on file descriptors, which bounds its open files and connections. */
public final class Descriptors {
  private Descriptors() {}

  /** {@link Long#MAX_VALUE} where the system reports no limit. */
  public static long max() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : Long.MAX_VALUE;
  }
}
