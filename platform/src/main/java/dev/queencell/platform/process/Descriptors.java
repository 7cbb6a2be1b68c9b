package dev.queencell.platform.process;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** The limit on the open files and connections of this process. */
public final class Descriptors {
  private Descriptors() {}

  /** {@link Long#MAX_VALUE} where the system tells no limit. */
  public static long max() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : Long.MAX_VALUE;
  }
}
