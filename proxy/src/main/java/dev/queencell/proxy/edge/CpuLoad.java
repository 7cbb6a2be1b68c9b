package dev.queencell.proxy.edge;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tells from the proxy's own CPU time whether the cell is busy. Many requests in flight don't show
 * that, since they may only wait for a distant database. Not thread-safe.
 */
final class CpuLoad {
  /** When small requests fill a cell, the proxy uses about twice this share of its CPUs. */
  private static final double BUSY_SHARE = 0.2;

  /** Longer than a stall of the disk, during which a full cell uses no CPU. */
  private static final long PERIOD_NS = TimeUnit.MILLISECONDS.toNanos(500);

  private final int cpus;
  private final LongSupplier cpuTimeNs;
  private long sampledAtNs;
  private long sampledCpuNs;
  private boolean isBusy;

  CpuLoad(int cpus, LongSupplier cpuTimeNs, long nowNs) {
    this.cpus = cpus;
    this.cpuTimeNs = cpuTimeNs;
    sampledAtNs = nowNs;
    sampledCpuNs = cpuTimeNs.getAsLong();
  }

  static LongSupplier processCpuTimeNs() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        ::getProcessCpuTime;
  }

  /** Whether the proxy was busy between the last two samples; takes a sample when one is due. */
  boolean isBusy(long nowNs) {
    if (nowNs - sampledAtNs >= PERIOD_NS) {
      long cpuNs = cpuTimeNs.getAsLong();
      isBusy = (double) (cpuNs - sampledCpuNs) / (nowNs - sampledAtNs) > BUSY_SHARE * cpus;
      sampledAtNs = nowNs;
      sampledCpuNs = cpuNs;
    }
    return isBusy;
  }
}
