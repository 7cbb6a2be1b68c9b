package dev.queencell.broker.host;

/** Tells whether the cell has CPU to spare. For one thread at a time. */
@FunctionalInterface
public interface CpuGauge {
  /** Whether the cell has used nearly all the CPU that it can get, since the previous call. */
  boolean wasFull();
}
