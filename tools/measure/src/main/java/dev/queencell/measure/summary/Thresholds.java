package dev.queencell.measure.summary;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Growth;
import dev.queencell.measure.point.Point;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/**
 * The limits that the caller of {@code runpt.sh} has set for a point. A figure that is not known
 * crosses its threshold, so that a run which measured nothing never passes for a good one.
 */
public final class Thresholds {
  private static final double MIB = 1024 * 1024;

  @Option(names = "--rate-held", description = "The rate must be sustained.")
  private boolean rateHeld;

  @Option(names = "--p99-limit-ms", description = "The maximum p99 latency.")
  private Double p99Ms;

  @Option(names = "--growth-limit-mib", description = "The database's maximum growth per hour.")
  private Double databaseMib;

  @Option(
      names = "--memory-growth-limit-mib",
      description = "The maximum growth of the broker's memory per hour.")
  private Double memoryMib;

  /** One entry of the summary's {@code thresholds}. */
  record Check(String option, boolean passed, String text) {}

  List<Check> check(Point point) {
    var checks = new ArrayList<Check>();
    if (rateHeld) {
      checks.add(new Check("--rate-held", point.heldRate().isHeld(), point.heldRate().text()));
    }
    if (p99Ms != null) {
      checks.add(latency(point));
    }
    if (databaseMib != null) {
      checks.add(growth(point, "--growth-limit-mib", databaseMib, "database", "the database"));
    }
    if (memoryMib != null) {
      checks.add(
          growth(
              point,
              "--memory-growth-limit-mib",
              memoryMib,
              "brokerMemory",
              "the broker's memory"));
    }
    return checks;
  }

  /** A message that was refused or never came has no latency, and must not improve the p99. */
  private Check latency(Point point) {
    var check = atMost("--p99-limit-ms", p99Ms, "p99 is %s ms", point.number("latencyMs.p99"));
    var rate = point.heldRate();
    if (!rate.fellShort()) {
      return check;
    }
    var share = Numbers.percent(rate.achievedShare());
    return new Check(
        check.option(),
        false,
        "%s, but only %s of the offered messages arrived".formatted(check.text(), share));
  }

  private static Check growth(
      Point point, String option, double limitMib, String key, String name) {
    double mib = Growth.of(point, key).bytesPerHour() / MIB;
    if (Double.isNaN(mib)) {
      var why = Growth.whyTooShort(point).orElse("it was not sampled");
      return new Check(
          option, false, "the growth of %s can't be measured (%s)".formatted(name, why));
    }
    return atMost(option, limitMib, name + " grows by %s MiB an hour", mib);
  }

  private static Check atMost(String option, double limit, String figure, double value) {
    var text = figure.replace("%s", Numbers.rounded(value, 1));
    return new Check(option, value <= limit, text + ", and the limit is " + Numbers.exact(limit));
  }

  /** The thresholds that a point has crossed, in words. */
  public static List<String> crossed(Point point) {
    var checks = point.value("thresholds").valueStream();
    return checks
        .filter(check -> !check.path("passed").asBoolean(false))
        .map(check -> check.path("text").asString(""))
        .toList();
  }
}
