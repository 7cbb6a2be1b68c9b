package dev.queencell.measure.figure;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.series.Climb;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Measured;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Builds a benchmark report's groups of charts in reading order. {@code ComparisonSection} charts
 * the comparisons.
 */
public final class Figures {
  /** With more points than this, only tables, ladders and comparisons are shown. */
  public static final int POINTS_OVER_TIME_MAX = 12;

  private Figures() {}

  /** The groups in which each point, or each side of a paired one, is one mark or curve. */
  public static List<Group> overall(
      List<Point> points, List<Climb> climbs, List<Comparison> comparisons) {
    return shown(
        new Group(
            "ladder",
            "By rate",
            "Where the delivered rate drops below the offered rate (dashed), the cell falls behind.",
            List.of(LadderFigure.of(climbs))),
        new Group(
            "percentiles",
            "Latency by percentile",
            "Over the steady window. The percentile axis is logarithmic: 90, 99, 99.9.",
            List.of(Percentiles.of(points, comparisons))));
  }

  /** The groups about many tenants, which come before all others. */
  public static List<Group> ofTenants(Measured measured) {
    return shown(
        new Group(
            "capacity",
            "By tenants",
            "The line without marks is the p99 that all but the worst 1% of the tenants stay within.",
            numbered(measured.capacities().values(), TenantFigures::capacity)),
        new Group(
            "neighbours",
            "Beside each neighbour",
            "From the instant at which a quiet tenant's message was due to its delivery.",
            numbered(measured.neighbours().values(), TenantFigures::neighbours)));
  }

  /** Makes something of each thing and its place among them, from 1. */
  public static <T, R> List<R> numbered(Collection<T> things, BiFunction<T, Integer, R> make) {
    var made = new ArrayList<R>();
    things.forEach(thing -> made.add(make.apply(thing, made.size() + 1)));
    return made;
  }

  private static List<Group> shown(Group... groups) {
    return Stream.of(groups).filter(group -> !group.figures().isEmpty()).toList();
  }

  /** The groups with a chart over time for each point. */
  public static List<Group> overTime(List<Point> points) {
    var charted = points.size() <= POINTS_OVER_TIME_MAX ? points : List.<Point>of();
    var each = numbered(charted, TimeFigures::new);
    return shown(
        new Group(
            "throughput",
            "Throughput",
            "Messages per second, as the loader counted them.",
            each.stream().map(TimeFigures::throughput).toList()),
        new Group(
            "lag",
            "Lag",
            "A line that keeps rising means that the cell can't keep up.",
            each.stream().map(TimeFigures::lag).toList()),
        new Group(
            "latency",
            "Latency over time",
            "From the instant at which a message was due to its first delivery.",
            each.stream().map(TimeFigures::latency).toList()),
        new Group(
            "cpu",
            "CPU",
            "Stacked by process against the cap. Below: the share of CPU quota periods that"
                + " were throttled.",
            each.stream().map(TimeFigures::cpu).toList()),
        new Group(
            "commits",
            "Commits per message",
            "The cell shares commits between requests, so this falls as the rate rises.",
            each.stream().map(TimeFigures::commits).toList()),
        new Group(
            "wal",
            "Write-ahead log",
            "A commit waits for the fsync of the write-ahead log.",
            each.stream().map(TimeFigures::log).toList()),
        new Group(
            "waits",
            "Wait events",
            "Active PostgreSQL backends by wait event; CPU/running means no wait.",
            each.stream().map(TimeFigures::waits).toList()),
        new Group(
            "memory",
            "Memory",
            "Stacked by process, including the page cache that counts against the cap.",
            each.stream().map(TimeFigures::memory).toList()),
        new Group(
            "growth",
            "Is the database flat?",
            "The dashed line goes from the peak of the middle third to that of the last.",
            each.stream().map(TimeFigures::growth).toList()));
  }
}
