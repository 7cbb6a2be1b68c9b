package dev.queencell.platform;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Writes metrics in Prometheus' text format directly into a scrape response, without a registry. A
 * registry keeps some hundred bytes for each series, which is too much for the series of thousands
 * of tenants that come and go.
 *
 * <p>Not thread-safe.
 */
public final class SeriesText {
  private final StringBuilder page;
  private String name;
  private String head;

  public SeriesText(StringBuilder page) {
    this.page = page;
  }

  /**
   * Has a registry write its series on a platform thread. On a virtual thread the JDK's {@code
   * BufferedWriter} starts small and grows by the length of each write, and Prometheus' client
   * writes single characters: one page would allocate tens of megabytes.
   */
  public static String scraped(Supplier<String> registry) {
    return CompletableFuture.supplyAsync(registry).join();
  }

  /** Begins a gauge; one without series leaves no line. */
  public SeriesText gauge(String metric, String help) {
    return begin(metric, help, "gauge");
  }

  /** Begins a counter, whose name ends in {@code _total}. */
  public SeriesText counter(String metric, String help) {
    return begin(metric, help, "counter");
  }

  /** Adds a series to the metric that was begun last; the labels are names and values in turn. */
  public void add(double value, List<String> labels) {
    page.append(head).append(name).append('{');
    head = "";
    for (int i = 0; i < labels.size(); i += 2) {
      var text = labels.get(i + 1).replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
      page.append(i == 0 ? "" : ",").append(labels.get(i)).append("=\"").append(text).append('"');
    }
    page.append("} ").append(value).append('\n');
  }

  private SeriesText begin(String metric, String help, String type) {
    name = metric;
    head = "# HELP " + metric + " " + help + "\n# TYPE " + metric + " " + type + "\n";
    return this;
  }
}
