package dev.queencell.measure.summary;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.point.MeasuredSpan;
import dev.queencell.measure.point.PointReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads the counters of broker and proxy from a benchmark run's file of scraped metrics, which has
 * a line whenever a value changed between two scrapes, one second apart. To bound the memory for a
 * long run, only the few series below are held.
 *
 * <p>Not thread-safe.
 */
final class ServiceCounters {
  /** Requests that the proxy responded to, of every class and outcome. */
  static final String PROXY_REQUESTS = "queencell_proxy_requests_seconds_count";

  /** What a service's JVM has allocated since it started. */
  static final String ALLOCATED_BYTES = "queencell_jvm_allocated_bytes_total";

  /** Messages in the pushes that the broker received, from all tenants. */
  static final String PUSHED_MESSAGES = "queen_process_push_messages_total";

  /** The time that the broker has waited for its commits, which it sends one at a time. */
  static final String COMMIT_SECONDS = "queencell_commit_seconds_total";

  /** Requests over a limit that the proxy let pass in shadow mode. */
  static final String WOULD_BLOCK = "queencell_proxy_would_block_total";

  /** A gauge: 1 while the proxy enforces limits, and 0 in shadow mode. */
  static final String ENFORCING = "queencell_proxy_enforce";

  private static final Set<String> HELD =
      Set.of(
          PROXY_REQUESTS, PUSHED_MESSAGES, ALLOCATED_BYTES, COMMIT_SECONDS, WOULD_BLOCK, ENFORCING);

  /** How far the scrapes may fall short of an end of the window. */
  private static final long SILENCE_MAX_MS = 2_500;

  private static final double MS_PER_SECOND = 1000.0;

  private final Map<String, Service> services = new HashMap<>();

  /** Reads {@code RUN-ID.metrics.csv}; there are no counters when there is no such file. */
  static ServiceCounters read(Path file) throws IOException {
    var counters = new ServiceCounters();
    CsvFile.each(file, "series", counters::add);
    return counters;
  }

  private void add(CsvFile.Row row) {
    add(row.text("source"), row.whole("monotonicMs"), row.text("series"), PointReader.metric(row));
  }

  /** Takes the next line of the record, which is in the order of time. */
  void add(String source, long atMs, String series, double value) {
    services.computeIfAbsent(source, name -> new Service(atMs)).add(atMs, series, value);
  }

  /**
   * How fast a counter grew in the window, all of its labels together. NaN when the service was not
   * scraped through the window or has no such counter.
   */
  double perSecond(MeasuredSpan window, String source, String name) {
    var service = services.get(source);
    if (service == null || !service.growth.containsKey(name)) {
      return Double.NaN;
    }
    double firstMs = Math.max((double) service.firstMs, window.startMs());
    double lastMs = Math.min((double) service.lastMs, window.endMs());
    boolean scraped =
        firstMs <= window.startMs() + SILENCE_MAX_MS && lastMs >= window.endMs() - SILENCE_MAX_MS;
    if (!scraped || lastMs <= firstMs) {
      return Double.NaN;
    }
    double grown = service.growth.get(name).stream().mapToDouble(one -> one.inside(window)).sum();
    return grown / (lastMs - firstMs) * MS_PER_SECOND;
  }

  /** How much a counter grew over all scrapes; 0 for one that the service has not made yet. */
  double total(String source, String name) {
    var service = services.get(source);
    return service == null
        ? Double.NaN
        : service.growth.getOrDefault(name, List.of()).stream().mapToDouble(Growth::amount).sum();
  }

  /** The lowest scraped value of a gauge; NaN when there is none. */
  double least(String source, String name) {
    var service = services.get(source);
    return service == null ? Double.NaN : service.least.getOrDefault(name, Double.NaN);
  }

  /** A counter's increase between two scrapes. */
  private record Growth(long fromMs, long toMs, double amount) {
    /** Growth over the window's edge counts by its time inside. */
    double inside(MeasuredSpan window) {
      double insideMs = window.insideMs(fromMs, toMs);
      return insideMs > 0 ? amount * insideMs / (toMs - fromMs) : 0;
    }
  }

  /** The counter increases that were scraped from one service, and the times of its scrapes. */
  private static final class Service {
    private final long firstMs;
    private long beforeLastMs;
    private long lastMs;
    private final Map<String, Double> values = new HashMap<>();
    private final Map<String, Double> least = new HashMap<>();
    private final Map<String, List<Growth>> growth = new HashMap<>();

    Service(long firstMs) {
      this.firstMs = firstMs;
      this.lastMs = firstMs;
    }

    /**
     * A series that was not there at the first scrape began at 0; one that falls was restarted and
     * began at 0 again.
     */
    void add(long atMs, String series, double value) {
      if (atMs != lastMs) {
        beforeLastMs = lastMs;
        lastMs = atMs;
      }
      int labels = series.indexOf('{');
      var name = labels < 0 ? series : series.substring(0, labels);
      if (!HELD.contains(name)) {
        return;
      }
      least.merge(name, value, Math::min);
      var before = values.put(series, value);
      var grown = growth.computeIfAbsent(name, one -> new ArrayList<>());
      if (atMs > firstMs) {
        double known = before == null ? 0 : before;
        double amount = value >= known ? value - known : value;
        if (!grown.isEmpty() && grown.getLast().toMs() == atMs) {
          amount += grown.removeLast().amount();
        }
        grown.add(new Growth(beforeLastMs, atMs, amount));
      }
    }
  }
}
