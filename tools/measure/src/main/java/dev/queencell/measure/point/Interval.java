package dev.queencell.measure.point;

import dev.queencell.measure.file.CsvFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The load generator's measurements over one interval: a row of its interval file, or several
 * merged in a long run.
 *
 * @param endSeconds since the load began
 * @param spanSeconds length of the interval
 * @param counts the values by the loader's column names; an unknown value is omitted
 */
public record Interval(double endSeconds, double spanSeconds, Map<String, Double> counts) {
  /** As many as a screen can resolve. */
  static final int SHOWN_MAX = 600;

  /** The columns that add up over two intervals. */
  private static final Set<String> COUNTS =
      Set.of(
          "offered",
          "shed",
          "accepted",
          "pushFailed",
          "delivered",
          "repeated",
          "acked",
          "errors",
          "gcMs");

  /** A number of the line; NaN when it has none of that name. */
  public double value(String column) {
    return counts.getOrDefault(column, Double.NaN);
  }

  /** A count of the line by second; NaN when it is not known. */
  public double perSecond(String column) {
    return spanSeconds > 0 ? value(column) / spanSeconds : Double.NaN;
  }

  /** Merges this interval with the next; a column that is not a count keeps its maximum. */
  private Interval and(Interval next) {
    var both = new HashMap<>(counts);
    next.counts.forEach((column, value) ->
        both.merge(column, value, COUNTS.contains(column) ? Double::sum : Double::max));
    return new Interval(next.endSeconds, spanSeconds + next.spanSeconds, both);
  }

  /**
   * The lines of an interval file, with those of a long run merged; the first interval begins with
   * the load.
   */
  static List<Interval> read(Path file) throws IOException {
    var intervals = new Thinning<>(SHOWN_MAX, Interval::and);
    CsvFile.each(
        file,
        "seconds",
        row -> {
          var counts = row.decimals();
          var end = counts.remove("seconds");
          if (end == null) {
            throw new IllegalArgumentException("a line has no seconds");
          }
          var held = intervals.held();
          double last = held.isEmpty() ? 0 : held.getLast().endSeconds;
          intervals.add(new Interval(end, end - last, counts));
        });
    return intervals.held();
  }
}
