package dev.queencell.loader.measure;

import dev.queencell.loader.account.Tally;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/**
 * Records a load run's errors by kind, and its counts and latencies. These two are also kept for
 * the steady window (after the ramp-up, before the drain). An event's timestamp determines whether
 * it is in that window. Thread-safe.
 */
public final class Meter {

  /** Kinds come from servers, so their number is bounded. */
  private static final int ERROR_KINDS_MAX = 200;

  public final SteadyWindow window;
  public final Tally<Counter> total = new Tally<>(Counter.class);
  public final Tally<Counter> steady = new Tally<>(Counter.class);

  /**
   * The accepted and the delivered messages that were both due and done in the steady window.
   * Unlike {@link #steady} it leaves out the ramp's backlog, so it never exceeds what was offered.
   */
  public final Tally<Counter> achieved = new Tally<>(Counter.class);

  public final Latencies latencies = new Latencies();
  public final TenantLatencies steadyByTenant = new TenantLatencies();
  public final Slices slices;
  private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();

  private final LongAccumulator rampMaxNanos = new LongAccumulator(Math::max, -1);

  /** Whether the run's latencies cover the ramp too. Its rates never do. */
  public final boolean latencyIncludesRamp;

  public Meter(SteadyWindow window) {
    this(window, false, 0);
  }

  /** A meter that also measures time slices of this length, unless it is 0. */
  public Meter(SteadyWindow window, boolean latencyIncludesRamp, int sliceSeconds) {
    slices = new Slices(window, sliceSeconds);
    this.window = window;
    this.latencyIncludesRamp = latencyIncludesRamp;
  }

  public void count(Counter counter, long count, long atNanos) {
    total.add(counter, count);
    if (window.contains(atNanos)) {
      steady.add(counter, count);
    }
    slices.count(counter, count, atNanos);
  }

  /** Counts one message as {@link #achieved}, if the window holds both instants. */
  public void achieve(Counter counter, long dueNanos, long doneNanos) {
    if (window.contains(dueNanos) && window.contains(doneNanos)) {
      achieved.add(counter, 1);
    }
  }

  public void time(Series series, long nanos, long atNanos) {
    latencies.record(series, nanos, countsLatencyAt(atNanos));
    if (series == Series.END_TO_END) {
      slices.latency(nanos, atNanos);
    }
    if (window.isInRamp(atNanos) && (series == Series.END_TO_END || series == Series.PUSH)) {
      rampMaxNanos.accumulate(nanos);
    }
  }

  /** Whether an event that was due at this instant counts in the run's latencies. */
  public boolean countsLatencyAt(long atNanos) {
    return window.contains(atNanos) || (latencyIncludesRamp && window.isInRamp(atNanos));
  }

  /** The worst latency of a push or a delivery that was due during the ramp; null without any. */
  public Double rampMaxLatencyMs() {
    long nanos = rampMaxNanos.get();
    return nanos < 0 ? null : Double.valueOf(Math.rint(nanos / 1e3) / 1e3);
  }

  /** Counts an error, as {@code push.429.rate_limited}. */
  public void error(String operation, String kind) {
    var name = operation + "." + kind;
    if (errors.size() >= ERROR_KINDS_MAX && !errors.containsKey(name)) {
      name = operation + ".other";
    }
    errors.computeIfAbsent(name, _ -> new LongAdder()).increment();
  }

  public SortedMap<String, Long> errors() {
    var sums = new TreeMap<String, Long>();
    errors.forEach((kind, count) -> sums.put(kind, count.sum()));
    return sums;
  }

  public long errorCount() {
    return errors.values().stream().mapToLong(LongAdder::sum).sum();
  }
}
