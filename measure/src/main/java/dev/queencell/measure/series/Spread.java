package dev.queencell.measure.series;

import dev.queencell.cell.output.Csv;
import dev.queencell.measure.file.Numbers;
import java.util.LinkedHashMap;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * The median and the range of one metric over several rounds of a benchmark.
 *
 * @param rounds how many rounds have a value; with none the numbers are NaN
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

  /** Writes the numbers into a series' document, and behind their labels into its CSV. */
  void writeTo(ObjectNode json, StringBuilder csv, String... labels) {
    var numbers = new LinkedHashMap<String, Object>();
    numbers.put("median", Numbers.exact(median));
    numbers.put("min", Numbers.exact(min));
    numbers.put("max", Numbers.exact(max));
    numbers.put("rounds", rounds);
    numbers.forEach(json::putPOJO);
    csv.append(Csv.line(Stream.concat(Stream.of(labels), numbers.values().stream()).toList()));
  }
}
