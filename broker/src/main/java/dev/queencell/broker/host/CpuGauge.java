package dev.queencell.broker.host;

/**
 * Reports whether the CPU that is available to the broker is saturated. Used by one thread at a
 * time.
 */
@FunctionalInterface
public interface CpuGauge {
  /** Whether the cell has used nearly all the CPU that it can get, since the previous call. */
  boolean wasFull();
}
