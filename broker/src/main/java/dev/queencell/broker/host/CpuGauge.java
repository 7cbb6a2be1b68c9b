package dev.queencell.broker.host;

/** Tells whether the cell has CPU to spare. For one thread at a time. */
@FunctionalInterface
public interface CpuGauge {
  /** Whether the cell has used nearly all the CPU that it can get, since the previous call. */
  boolean wasFull();

  /**
   * The share of its CPU that the cell has used since the previous call of either method, from 0 to
   * about 1. A gauge that can't tell says 1: it knows of no CPU to spare.
   */
  default double load() {
    return 1;
  }
}
