package dev.queencell.loader.measure;

import dev.queencell.loader.account.Tally;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.HdrHistogram.HistogramLogWriter;
import tools.jackson.databind.node.ObjectNode;

/**
 * Writes, per report interval of a load run, a row of {@code RUN-ID-interval.csv} and the
 * interval's histograms in {@code RUN-ID.hlog} (HdrHistogram's log format, one tag per kind of
 * latency, µs). A write error loses these files but does not fail the run: see {@link #problem}.
 * Used by one thread.
 */
public final class IntervalFiles implements AutoCloseable {
  private static final String ROW =
      "{seconds:.3f},{offered},{shed},{accepted},{pushFailed},{delivered},{repeated},{acked},"
          + "{errors},{inFlight},{pushP50Ms:.3f},{pushP99Ms:.3f},{endToEndP50Ms:.3f},"
          + "{endToEndP99Ms:.3f},{ackP99Ms:.3f},{latenessP99Ms:.3f},{loaderCores:.3f},{gcMs}";

  private final LineFile csv;
  private final PrintStream hlogStream;
  private final HistogramLogWriter hlog;
  private final Meter meter;
  private ObjectNode lastTotals = Json.object();
  private Usage lastUsage = Usage.now();

  /** Opens both files. */
  public IntervalFiles(Path directory, String runId, Meter meter) throws IOException {
    this.meter = meter;
    csv = new LineFile(directory.resolve(runId + "-interval.csv"));
    csv.write(ROW.replace(":.3f", "").replaceAll("[{}]", ""));
    var log = Files.newOutputStream(directory.resolve(runId + ".hlog"));
    hlogStream = new PrintStream(log, false, StandardCharsets.UTF_8);
    hlog = new HistogramLogWriter(hlogStream);
    hlog.outputLogFormatVersion();
    hlog.outputStartTime(meter.window.runStartEpochMs);
    hlog.setBaseTime(meter.window.runStartEpochMs);
    hlog.outputLegend();
  }

  /** Ends an interval; returns its row, with the counts a second under {@code rate}. */
  public ObjectNode next(int inFlight) {
    var usage = Usage.now();
    double seconds = (usage.nanoTime() - meter.window.runStartNanos) / 1e9;
    double elapsed = Math.min(seconds, (usage.nanoTime() - lastUsage.nanoTime()) / 1e9);
    var row = Json.object().put("seconds", seconds).put("inFlight", inFlight);
    row.put("loaderCores", usage.coresSince(lastUsage));
    row.put("gcMs", usage.gcMs() - lastUsage.gcMs());
    var totals = meter.total.json().put("errors", meter.errorCount());
    for (var name : totals.propertyNames()) {
      long count = totals.get(name).asLong() - lastTotals.path(name).asLong(0);
      row.put(name, count).withObjectProperty("rate").put(name, elapsed <= 0 ? 0 : count / elapsed);
    }
    for (var series : Series.values()) {
      var histogram = meter.latencies.takeInterval(series);
      histogram.setTag(series.tag());
      hlog.outputIntervalHistogram(histogram);
      row.put(Tally.jsonName(series) + "P50Ms", histogram.getValueAtPercentile(50) / 1000.0);
      row.put(Tally.jsonName(series) + "P99Ms", histogram.getValueAtPercentile(99) / 1000.0);
    }
    csv.write(Template.fill(row, ROW));
    csv.flush();
    lastUsage = usage;
    lastTotals = totals;
    return row;
  }

  /** Why the files are incomplete; empty when they are not. */
  public String problem() {
    boolean logAlone = hlogStream.checkError() && csv.problem().isEmpty();
    return logAlone ? "the histogram log can't be written" : csv.problem();
  }

  @Override
  public void close() {
    csv.close();
    hlogStream.close();
  }
}
