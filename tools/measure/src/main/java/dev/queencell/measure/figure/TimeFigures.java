package dev.queencell.measure.figure;

import static dev.queencell.measure.figure.Series.Mark.AREA;
import static dev.queencell.measure.figure.Series.Mark.BAR;
import static dev.queencell.measure.figure.Series.Mark.LINE;

import dev.queencell.cell.home.CellHome;
import dev.queencell.measure.figure.Figure.Axis;
import dev.queencell.measure.figure.Figure.Pane;
import dev.queencell.measure.figure.Series.Dot;
import dev.queencell.measure.point.Growth;
import dev.queencell.measure.point.Interval;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import dev.queencell.measure.summary.Flatness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/** The time-series charts of one benchmark run. */
final class TimeFigures {

  private static final int WAITS_SHOWN = 5;
  private static final double MICROS_PER_CPU_SECOND = 1e-6;
  private static final double MS_PER_MICRO = 1e-3;

  /** Intervals longer than this many of the usual ones have one missing between them. */
  private static final double TOLERATED_INTERVALS = 2.5;

  private final Point point;
  private final Timeline timeline;
  private final String id;

  TimeFigures(Point point, int number) {
    this.point = point;
    this.timeline = new Timeline(point);
    this.id = "p" + number;
  }

  Figure throughput() {
    var pane = new Pane("messages", Unit.PER_SECOND, 1);
    pane.add(LINE, "offered", "offered", counted("offered"));
    pane.add(LINE, "accepted", "pushed", counted("accepted"));
    pane.add(LINE, "delivered", "delivered", counted("delivered"));
    pane.add(LINE, "not sent", "shed", onlyIfAny(counted("shed")));
    pane.add(LINE, "push failed", "failed", onlyIfAny(counted("pushFailed")));
    return figure("throughput", "Throughput", pane);
  }

  Figure lag() {
    var waiting = new ArrayList<Dot>();
    double held = 0;
    for (var interval : point.intervals()) {
      held += interval.value("accepted") - interval.value("delivered");
      waiting.add(new Dot(interval.endSeconds(), Math.max(0, held)));
    }
    var lag = new Pane("accepted, not delivered", Unit.COUNT, 2);
    lag.add(LINE, "waiting", "delivered", waiting);
    var open = new Pane("pushes without a response", Unit.COUNT, 1);
    open.add(LINE, "pushes in flight", "pushed", intervals(one -> one.value("inFlight")));
    return figure("lag", "Lag", lag, open);
  }

  Figure latency() {
    var pane = Pane.ofLatency("end to end", 1);
    for (int percentile : List.of(50, 90, 99)) {
      var name = "p" + percentile;
      pane.add(LINE, name, name, latencies(all -> all.getValueAtPercentile(percentile)));
    }
    pane.add(LINE, "max", "max", latencies(Histogram::getMaxValue));
    if (point.latencies().intervals().isEmpty()) {
      pane.add(LINE, "p50", "p50", positive("endToEndP50Ms"));
      pane.add(LINE, "p99", "p99", positive("endToEndP99Ms"));
    }
    return figure("latency", "Latency, due to delivered", pane);
  }

  Figure cpu() {
    var used = new Pane("CPUs", Unit.CPUS, 3);
    CellHome.UNITS.forEach(unit -> used.add(AREA, unit, unit, cpus(unit)));
    used.add(LINE, "loader (not in the cell)", "loader", cpus("loader"));
    used.limit("cap", point.number("capCpus"));
    var throttled = new Pane("periods throttled", Unit.SHARE, 1);
    var shares = timeline.ratio(point.unit("slice"), "throttledPeriods", "periods", 1);
    throttled.add(BAR, "throttled", "throttled", shares);
    return figure("cpu", "CPU by process", used, throttled);
  }

  private List<Dot> cpus(String unit) {
    return timeline.rate(point.unit(unit), "cpuMicros", MICROS_PER_CPU_SECOND);
  }

  Figure commits() {
    var perMessage = new ArrayList<Dot>();
    for (var interval : point.intervals()) {
      double from = interval.endSeconds() - interval.spanSeconds();
      double commits = timeline.increase(point.database(), "commits", from, interval.endSeconds());
      double delivered = interval.value("delivered");
      perMessage.add(
          new Dot(interval.endSeconds(), delivered > 0 ? commits / delivered : Double.NaN));
    }
    var ratio = new Pane("commits per delivered message", Unit.RATIO, 1);
    ratio.add(LINE, "per message", "pg", perMessage);
    var rate = new Pane("commits", Unit.PER_SECOND, 1);
    rate.add(LINE, "commits", "pg", timeline.rate(point.database(), "commits", 1));
    return figure("commits", "Commits", ratio, rate);
  }

  Figure log() {
    var written = new Pane("written", Unit.BYTES_PER_SECOND, 1);
    written.add(LINE, "log", "pg", timeline.rate(point.database(), "walBytes", 1));
    var sync = new Pane("mean time of a sync", Unit.MS, 1);
    var meanMs = timeline.ratio(point.database(), "walFsyncMicros", "walFsyncs", MS_PER_MICRO);
    sync.add(LINE, "sync", "statepg", meanMs);
    return figure("wal", "Write-ahead log", written, sync);
  }

  /**
   * The wait events that were seen between two samples of the database. Where the database was
   * sampled, no line about waits means that no backend was active.
   */
  Figure waits() {
    var events = point.waitEvents(timeline::isShown);
    var shown = events.stream().limit(WAITS_SHOWN).map(Map.Entry::getKey).toList();
    var pane = new Pane("backends seen", Unit.COUNT, 1);
    shown.forEach(
        event -> pane.add(BAR, event, "wait" + shown.indexOf(event), seen(event::equals)));
    if (events.size() > shown.size()) {
      pane.add(BAR, "other", "loader", seen(event -> !shown.contains(event)));
    }
    return figure("waits", "What backends waited for", pane);
  }

  Figure memory() {
    var pane = new Pane("resident", Unit.BYTES, 1);
    for (var unit : CellHome.UNITS) {
      pane.add(AREA, unit, unit, timeline.state(point.unit(unit), "memoryBytes"));
    }
    pane.add(
        LINE, "all, with shared", "offered", timeline.state(point.unit("slice"), "memoryBytes"));
    pane.add(LINE, "all, without page cache", "limit", withoutCache("slice"));
    pane.limit("cap", point.number("capMemoryBytes"));
    return figure("memory", "Memory", pane);
  }

  Figure growth() {
    // The size is not read with every sample.
    var sizes = timeline.state(point.database(), "databaseBytes").stream();
    var database = new Pane("size of the database", Unit.BYTES, 2);
    database.add(LINE, "database", "pg", sizes.filter(dot -> !Double.isNaN(dot.y())).toList());
    addTrend(database, "database: ", Growth.of(point, "database"));
    var memory = new Pane("broker’s memory, without page cache", Unit.BYTES, 2);
    memory.add(LINE, "broker", "broker", withoutCache("broker"));
    addTrend(memory, "broker: ", Growth.of(point, "brokerMemory"));
    return figure("growth", "Growth", database, memory);
  }

  private List<Dot> withoutCache(String unit) {
    return timeline.state(point.unit(unit), Sample::memoryWithoutCacheBytes);
  }

  private void addTrend(Pane pane, String lead, Growth growth) {
    if (Double.isNaN(growth.bytesPerHour())) {
      return;
    }
    double third = point.number("steadySeconds") / 3;
    var from = new Dot(steadyTo() - third, growth.bytes() - growth.bytesIn(third));
    var to = new Dot(steadyTo(), growth.bytes());
    pane.add(LINE, lead + Flatness.perHour(growth), "trend", List.of(from, to));
  }

  /** The backends that were seen at some wait events, by span of the database's samples. */
  private List<Dot> seen(Predicate<String> wanted) {
    var byInstant = new TreeMap<Long, Long>();
    for (var wait : point.waits()) {
      if (wanted.test(wait.waitEvent())) {
        byInstant.merge(wait.monotonicMs(), wait.value("backends"), Long::sum);
      }
    }
    return timeline.dots(
        point.database(),
        span -> {
          long from = span.getFirst().monotonicMs() - span.getFirst().spanMs();
          var inside =
              byInstant.subMap(from, false, Math.max(from, span.getLast().monotonicMs()), true);
          return inside.values().stream().mapToDouble(Long::doubleValue).sum();
        });
  }

  private List<Dot> counted(String column) {
    return intervals(interval -> interval.perSecond(column));
  }

  /**
   * The loader writes 0 for an interval without latencies, which a logarithmic scale can't show.
   */
  private List<Dot> positive(String column) {
    return intervals(interval -> interval.value(column) > 0 ? interval.value(column) : Double.NaN);
  }

  private static List<Dot> onlyIfAny(List<Dot> dots) {
    return dots.stream().anyMatch(dot -> dot.y() > 0) ? dots : List.of();
  }

  private List<Dot> intervals(ToDoubleFunction<Interval> value) {
    var spans = point.intervals().stream().mapToDouble(Interval::spanSeconds).sorted().toArray();
    double usual = spans.length == 0 ? 1 : spans[spans.length / 2];
    var out = new ArrayList<Dot>();
    for (var interval : point.intervals()) {
      if (interval.spanSeconds() > usual * TOLERATED_INTERVALS) {
        out.add(new Dot(interval.endSeconds() - interval.spanSeconds() / 2, Double.NaN));
      }
      out.add(new Dot(interval.endSeconds(), value.applyAsDouble(interval)));
    }
    return out;
  }

  private List<Dot> latencies(ToDoubleFunction<Histogram> micros) {
    var out = new ArrayList<Dot>();
    for (var slice : point.latencies().intervals()) {
      double ms = micros.applyAsDouble(slice.histogram()) * MS_PER_MICRO;
      out.add(
          new Dot(slice.endSeconds(), slice.histogram().getTotalCount() == 0 ? Double.NaN : ms));
    }
    return out;
  }

  private double steadyFrom() {
    return (point.number("steadyStartEpochMs") - point.startEpochMs()) / 1000;
  }

  private double steadyTo() {
    return steadyFrom() + point.record().path("steadySeconds").asDouble(Double.NaN);
  }

  private Figure figure(String metric, String title, Pane... panes) {
    return new Figure(
        id + "-" + metric,
        title,
        point.label(),
        Axis.SECONDS,
        List.of(),
        steadyFrom(),
        steadyTo(),
        List.of(panes));
  }
}
