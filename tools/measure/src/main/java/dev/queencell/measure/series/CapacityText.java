package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.platform.TextTable;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Formats the tables and the advice of a capacity test (how many tenants fit in a queue
 * installation), for a terminal and for the report.
 */
final class CapacityText {
  /**
   * The recommended capacity, as a share of the tenants that fit, which leaves headroom for bursts.
   */
  private static final double CAPACITY_SHARE = 0.8;

  private static final double HOUR_SECONDS = 3_600;
  private static final List<String> SIZES = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private CapacityText() {}

  /** One line on a step that has just been measured. */
  static String line(TenantLadder.Step step) {
    return "p99 %s ms, worst tenants %s ms, %s cores: %s"
        .formatted(
            Metric.P99.text(step.point()),
            Numbers.rounded(step.worstTenantsP99Ms(), 1),
            Metric.CELL_CORES.text(step.point()),
            step.passes() ? "passed" : step.failure());
  }

  /** The steps; the first row is the heading. */
  static List<List<String>> steps(List<TenantLadder> ladders) {
    var rows = new ArrayList<List<String>>();
    rows.add(
        List.of(
            "target",
            "tenants",
            "delivered/s",
            "p50 ms",
            "p99 ms",
            "worst tenants' p99",
            "cell cores",
            "throttled %",
            "result"));
    for (var ladder : ladders) {
      for (var step : ladder.steps()) {
        var point = step.point();
        rows.add(
            List.of(
                ladder.target(),
                Integer.toString(step.tenants()),
                Metric.ARRIVED.text(point),
                Metric.P50.text(point),
                Metric.P99.text(point),
                Numbers.rounded(step.worstTenantsP99Ms(), 1),
                Metric.CELL_CORES.text(point),
                Metric.THROTTLED.text(point),
                step.passes() ? "passed" : step.failure()));
      }
    }
    return rows;
  }

  /** The costs; the first row is the heading. */
  static List<List<String>> costs(TenantCosts costs) {
    var rows = new ArrayList<List<String>>();
    rows.add(
        List.of(
            "cost of", "millicores", "memory", "disk a day", "disk after a year", "price a month"));
    for (var cost : costs.rows()) {
      rows.add(
          List.of(
              cost.of(),
              digits(cost.cores() * 1000),
              size(cost.memoryBytes()),
              size(cost.diskBytesPerDay()),
              size(cost.diskBytes()),
              digits(cost.price())));
    }
    int columns = rows.getFirst().size() - (costs.plan().price() == null ? 1 : 0);
    return rows.stream().map(row -> row.subList(0, columns)).toList();
  }

  /** What follows from the costs, a sentence each. */
  static List<String> advice(TenantCosts costs) {
    int tenants = costs.tenants();
    var setting = costs.setting();
    var lines = new ArrayList<String>();
    lines.add(
        "An active tenant sends %s/s, and one at its limit %s/s; their queues keep completed messages %s."
            .formatted(
                Rates.plain(setting.activePerSec()),
                Rates.plain(setting.limitPerSec()),
                setting.retentionSeconds() == null
                    ? "for ever, since the plan has no default retention"
                    : "for %s h"
                        .formatted(Rates.plain(setting.retentionSeconds() / HOUR_SECONDS))));
    double daysToQuota = costs.diskOf(setting.activePerSec()).daysToQuota();
    if (Double.isFinite(daysToQuota)) {
      lines.add(
          "An active tenant fills its storage quota in %s days, and is refused from then on."
              .formatted(digits(daysToQuota)));
    }
    lines.add(
        "With %,d tenants the cell needs %s of disk in its first year."
            .formatted(tenants, size(costs.diskBytesAfterYear())));
    if (costs.plan().price() != null) {
      lines.add(
          "An average tenant costs %s a month.".formatted(digits(costs.plan().price() / tenants)));
    }
    costs
        .nextBound()
        .filter(_ -> !costs.isBoundByDisk())
        .ifPresent(bound ->
            lines.add(
                "With more CPU, the next limit would be %s, at about %,d tenants."
                    .formatted(bound.name(), bound.tenants())));
    lines.add(
        "Limit the cell with 20%% headroom: vm-cell.sh up --capacity %d"
            .formatted(capacity(costs)));
    return lines;
  }

  /** The precision of a quick test, and what its short steps can't tell. */
  static List<String> caveats(CapacityPlan plan, List<TenantLadder> ladders) {
    var lines = new ArrayList<String>();
    for (var ladder : ladders) {
      new CapacityResult(ladder, Optional.empty()).precision().ifPresent(lines::add);
    }
    if (ladders.stream().anyMatch(ladder -> ladder.next().isPresent())) {
      lines.add("The search ended early; --resume continues it.");
    }
    lines.add(
        "A pass is one run on a warm cell: tenants whose queues exist connect within %d s, and send for %d s more."
            .formatted(plan.warmupSeconds(), plan.seconds()));
    lines.add(
        "It can miss rare stalls (checkpoints, vacuum, retention), and says nothing about the disk.");
    lines.add("On a noisy machine, another search can end outside of this gap.");
    return lines;
  }

  /** The number of clusters with which the cell should count as full. */
  static long capacity(TenantCosts costs) {
    return (long) (costs.tenants() * CAPACITY_SHARE);
  }

  static String render(List<List<String>> rows) {
    var table = new TextTable(rows.getFirst().toArray(String[]::new));
    rows.stream().skip(1).forEach(row -> table.row(row.toArray()));
    return table.render();
  }

  static String size(double bytes) {
    int unit = 0;
    double value = bytes;
    for (; value >= 1024 && unit < SIZES.size() - 1; unit++) {
      value /= 1024;
    }
    return Double.isFinite(value) ? digits(value) + " " + SIZES.get(unit) : digits(value);
  }

  /** Two significant digits, which is all that the difference of two points can resolve. */
  private static String digits(double value) {
    return Double.isFinite(value)
        ? BigDecimal.valueOf(value).round(new MathContext(2)).stripTrailingZeros().toPlainString()
        : Numbers.rounded(value, 0);
  }
}
