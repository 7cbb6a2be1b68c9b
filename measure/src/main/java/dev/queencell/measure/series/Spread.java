package dev.queencell.measure.series;

import dev.queencell.cell.output.Csv;
import dev.queencell.measure.file.Numbers;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * What several rounds say of one number.
 *
 * @param rounds how many of them know it; with none the numbers are NaN
 */
public record Spread(double median, double min, double max, int rounds) {
  /** Of the known ones among the values. */
  static Spread of(DoubleStream values) {
    double[] known = values.filter(Double::isFinite).sorted().toArray();
    if (known.length == 0) {
      return new Spread(Double.NaN, Double.NaN, Double.NaN, 0);
    }
    return new Spread(Numbers.median(known), known[0], known[known.length - 1], known.length);
  }

  /** {@code 58.1 (55.0..61.3)}; a single round has no spread to show. */
  String text(Metric metric) {
    if (rounds < 2) {
      return metric.text(median);
    }
    return "%s (%s..%s)".formatted(metric.text(median), metric.text(min), metric.text(max));
  }

  /** A spread as a series' files have it; a number that is not known is null. */
  record Written(BigDecimal median, BigDecimal min, BigDecimal max, int rounds) {}

  Written written() {
    return new Written(Numbers.exact(median), Numbers.exact(min), Numbers.exact(max), rounds);
  }

  /** The head of a file that has a {@link #csv} line for each number. */
  static String csvHead(String... what) {
    return Csv.line(
        Stream.concat(Stream.of(what), Stream.of("median", "min", "max", "rounds")).toList());
  }

  /** A line that says what this is of, and then the numbers. */
  String csv(Object... what) {
    var cells = new ArrayList<>(List.of(what));
    var written = written();
    Collections.addAll(cells, written.median(), written.min(), written.max(), rounds);
    return Csv.line(cells);
  }
}
