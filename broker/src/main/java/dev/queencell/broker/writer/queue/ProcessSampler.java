package dev.queencell.broker.writer.queue;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.ProcessUse;
import dev.queencell.broker.storage.Rows.CellMinuteRow;
import dev.queencell.platform.process.ProcessStat;
import java.util.function.IntSupplier;

/**
 * Samples the process's CPU time, memory and database sessions for the stored history. It does so
 * only in minutes for which the writer stores queue statistics, so an idle broker writes nothing.
 */
public final class ProcessSampler {
  private static final double MICROS_PER_SECOND = 1e6;
  private static final double NANOS_PER_SECOND = 1e9;

  private final Clock clock;
  private final IntSupplier openSessions;
  private int minute; // Of the last sample, since the epoch.
  private long cpuMicros = cpuMicros(); // The process's CPU time at the last sample.
  private long atNanos;

  public ProcessSampler(Clock clock, IntSupplier openSessions) {
    this.clock = clock;
    this.atNanos = clock.nanoTime();
    this.openSessions = openSessions;
  }

  /** The sample of a minute; null when it was taken before. */
  CellMinuteRow take(int newMinute) {
    if (newMinute == minute) {
      return null;
    }
    minute = newMinute;
    long now = clock.nanoTime();
    long cpu = cpuMicros();
    double seconds = Math.max(1, now - atNanos) / NANOS_PER_SECOND;
    double percentOfOneCore = 100 * (cpu - cpuMicros) / MICROS_PER_SECOND / seconds;
    cpuMicros = cpu;
    atNanos = now;
    return new CellMinuteRow(
        newMinute,
        percentOfOneCore,
        ProcessStat.own().residentBytes(),
        ProcessUse.heapBytes(),
        openSessions.getAsInt(),
        ProcessUse.uptimeMs() / 1_000);
  }

  private static long cpuMicros() {
    return ProcessStat.own().ownCpuMicros();
  }
}
