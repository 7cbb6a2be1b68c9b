package dev.queencell.loader.measure;

/**
 * The load generator's own health during a run's steady window (the measured period), which shows
 * whether it was saturated and so distorted the measurement.
 *
 * @param cores CPU used, in cores
 * @param availableCores CPUs that the JVM may use
 * @param latenessP99Micros how long after their due time pushes were sent
 * @param lateEvents pushes of the whole run that the scheduling threads themselves released more
 *     than 5 ms late
 * @param connectionWaits requests of the whole run that had to wait because all connections were in
 *     use
 * @param pushes the pushes sent in the steady window
 * @param latencyP99Micros the longer of the push latency and the end-to-end latency
 */
public record Health(
    double cores,
    int availableCores,
    long gcMs,
    long gcCount,
    long latenessP99Micros,
    long latenessMaxMicros,
    long lateEvents,
    long connectionWaits,
    long pushes,
    long latencyP99Micros) {
  private static final long LATENESS_P99_MAX_MICROS = 5_000;

  /** A smaller part of the latency is not the loader's doing: the server was slow by itself. */
  private static final double LATENESS_SHARE_MIN = 0.25;

  private static final double CPU_SHARE_MAX = 0.85;
  private static final double WAITING_SHARE_MAX = 0.01;

  /** Reads the window's numbers. */
  public static Health of(
      Usage start, Usage end, Latencies latencies, long lateEvents, long connectionWaits) {
    var lateness = latencies.steady(Series.LATENESS);
    return new Health(
        end.coresSince(start),
        Runtime.getRuntime().availableProcessors(),
        end.gcMs() - start.gcMs(),
        end.gcCount() - start.gcCount(),
        lateness.getValueAtPercentile(99),
        lateness.getTotalCount() == 0 ? 0 : lateness.getMaxValue(),
        lateEvents,
        connectionWaits,
        lateness.getTotalCount(),
        Math.max(
            latencies.steady(Series.PUSH).getValueAtPercentile(99),
            latencies.steady(Series.END_TO_END).getValueAtPercentile(99)));
  }

  /** Whether the loader was saturated, so that the latencies are partly its own. */
  public boolean saturated() {
    return !saturation().isEmpty();
  }

  /** The reason as text; empty when it is not saturated. */
  public String saturation() {
    if (latenessP99Micros > LATENESS_P99_MAX_MICROS
        && latenessP99Micros >= LATENESS_SHARE_MIN * latencyP99Micros) {
      return "pushes left %.1f ms late at p99 (limit %d ms)"
          .formatted(latenessP99Micros / 1000.0, LATENESS_P99_MAX_MICROS / 1000);
    }
    if (connectionWaits > WAITING_SHARE_MAX * pushes) {
      return "%d requests waited for a connection of the loader".formatted(connectionWaits);
    }
    boolean busy = cores > CPU_SHARE_MAX * availableCores;
    return busy ? "the loader used %.2f of its %d CPUs".formatted(cores, availableCores) : "";
  }
}
