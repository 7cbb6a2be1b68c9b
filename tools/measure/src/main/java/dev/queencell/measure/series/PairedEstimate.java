package dev.queencell.measure.series;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.file.Numbers;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.statistics.distribution.TDistribution;
import tools.jackson.databind.node.ObjectNode;

/**
 * The difference between the two set-ups (sides) of an A/B benchmark in one metric, with a 95%
 * confidence interval, estimated from rounds that each measured both sides.
 *
 * <p>The estimate is the 20% trimmed mean of the rounds' differences, so that a stall of the
 * machine in a few rounds does not decide it. The interval is Student's t on the winsorized
 * variance (Tukey and McLaughlin). Below five rounds nothing is trimmed, and it is the paired t
 * interval.
 *
 * @param a the mean of side A over the rounds that remain after trimming
 * @param b the mean of side B over the same rounds, so {@code a - b} is the estimate
 * @param margin half the width of the interval; NaN with fewer than two rounds
 * @param rounds the number of rounds with a value on both sides, before trimming
 */
public record PairedEstimate(double a, double b, double margin, int rounds) {
  private static final int ROUNDS_PER_TRIMMED = 5;
  private static final double UPPER_QUANTILE = 0.975;
  private static final int DECIMALS_MAX = 3;

  /** Estimates from the sides' values by round, and skips a round in which one is unknown. */
  static PairedEstimate of(double[] a, double[] b) {
    var sorted =
        IntStream.range(0, a.length)
            .filter(i -> Double.isFinite(a[i] - b[i]))
            .boxed()
            .sorted(Comparator.comparingDouble(i -> a[i] - b[i]))
            .toList();
    int rounds = sorted.size();
    int trimmed = rounds / ROUNDS_PER_TRIMMED;
    var kept = sorted.subList(trimmed, rounds - trimmed);
    var winsorized =
        IntStream.range(0, rounds)
            .map(rank -> sorted.get(Math.clamp(rank, trimmed, rounds - trimmed - 1)))
            .mapToDouble(i -> a[i] - b[i]);
    return new PairedEstimate(
        kept.stream().mapToDouble(i -> a[i]).average().orElse(Double.NaN),
        kept.stream().mapToDouble(i -> b[i]).average().orElse(Double.NaN),
        margin(winsorized.toArray(), kept.size()),
        rounds);
  }

  private static double margin(double[] winsorized, int kept) {
    if (kept < 2) {
      return Double.NaN;
    }
    double mean = Arrays.stream(winsorized).average().orElseThrow();
    double squares = Arrays.stream(winsorized).map(one -> (one - mean) * (one - mean)).sum();
    double standardError = Math.sqrt(squares / kept / (kept - 1));
    return TDistribution.of(kept - 1).inverseCumulativeProbability(UPPER_QUANTILE) * standardError;
  }

  public double difference() {
    return a - b;
  }

  /** Whether there is an interval, and it excludes zero. */
  public boolean isSignificant() {
    return Math.abs(difference()) > margin;
  }

  /** Whether any rounds were left out. */
  public boolean isTrimmed() {
    return rounds >= ROUNDS_PER_TRIMMED;
  }

  /**
   * Formats a side's mean, with the same decimals as {@link #differenceText}.
   *
   * @param unit is appended as it is
   */
  public String text(double value, String unit) {
    return Double.isFinite(value) ? grouped(rounded(value)) + unit : "–";
  }

  /**
   * Formats the difference as {@code +412 ± 31 µs}. It subtracts the rounded sides, so that a
   * table's row is exact to its last digit.
   */
  public String differenceText(String unit) {
    if (rounds == 0) {
      return "–";
    }
    var difference = rounded(a).subtract(rounded(b));
    var interval = Double.isNaN(margin) ? "" : " ± " + grouped(rounded(margin));
    return signed(difference) + interval + unit;
  }

  /** Formats the interval as {@code −19 to +43 µs}, from the digits of {@link #differenceText}. */
  String rangeText(String unit) {
    var difference = rounded(a).subtract(rounded(b));
    return "%s to %s%s"
        .formatted(
            signed(difference.subtract(rounded(margin))),
            signed(difference.add(rounded(margin))),
            unit);
  }

  /** The table's remark on the interval; empty when the difference is significant. */
  public String remark() {
    if (Double.isNaN(margin)) {
      return "too few rounds";
    }
    return isSignificant() ? "" : "no difference found";
  }

  void writeTo(ObjectNode json) {
    json.put("a", Numbers.exact(a)).put("b", Numbers.exact(b));
    json.put("difference", Numbers.exact(difference())).put("margin", Numbers.exact(margin));
    json.put("significant", isSignificant()).put("rounds", rounds);
  }

  /** Both sides, the difference, the margin and the rounds, behind these labels. */
  String csvLine(String... labels) {
    var numbers = Stream.of(a, b, difference(), margin, (double) rounds).map(Numbers::exact);
    return CsvFile.line(Stream.concat(Stream.of(labels), numbers).toList());
  }

  /** Rounds to the margin's second significant digit; without a margin, to the sides' third. */
  private BigDecimal rounded(double value) {
    double scale = margin > 0 ? margin : Math.max(Math.abs(a), Math.abs(b)) / 10;
    int decimals = (int) Math.clamp(1 - Math.floor(Math.log10(scale)), 0, DECIMALS_MAX);
    return BigDecimal.valueOf(value).setScale(decimals, RoundingMode.HALF_UP);
  }

  private static String signed(BigDecimal value) {
    return (value.signum() > 0 ? "+" : "") + grouped(value);
  }

  private static String grouped(BigDecimal value) {
    return String.format(Locale.ROOT, "%,." + value.scale() + "f", value).replace('-', '−');
  }
}
