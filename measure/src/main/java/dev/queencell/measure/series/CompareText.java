package dev.queencell.measure.series;

import dev.queencell.cell.output.TextTable;
import dev.queencell.measure.point.Doubt;
import java.util.List;

/**
 * Formats an A/B comparison for a terminal: a table per rate, and a concluding sentence if it is
 * paired or measures the proxy's cost.
 */
final class CompareText {
  private CompareText() {}

  /** Renders the result of {@code rounds} planned rounds. */
  static String render(int rounds, List<Comparison> comparisons) {
    var text = new StringBuilder();
    for (var one : comparisons) {
      text.append(
          "%s/s, %d of %d rounds, %s%s%n"
              .formatted(
                  Rates.plain(one.ratePerSec()),
                  one.rounds().size(),
                  rounds,
                  one.isPaired() ? "trimmed mean ± 95% confidence" : "median (least..most)",
                  Doubt.warning("; ", one.points())));
      if (!one.rounds().isEmpty()) {
        text.append(one.isPaired() ? PairedText.table(one) : table(one));
      }
      if (one.unverified() > 0) {
        text.append("%d rounds don't count: a verdict is not PASS%n".formatted(one.unverified()));
      }
      if (one.overQuota() > 0) {
        text.append(
            ("%d rounds don't count: a quota refused requests at the proxy, and direct"
                    + " requests to the broker have no quota. `loader.sh -mode provision -plan bench`"
                    + " with -tenants lifts the tenants' quotas%n")
                .formatted(one.overQuota()));
      }
      text.append('\n');
    }
    for (var one : comparisons) {
      if (one.isPaired()) {
        text.append(PairedText.sentence(one)).append('\n');
      } else if (one.isOfProxy()) {
        text.append(proxyCost(one));
      }
    }
    return text.toString();
  }

  private static String table(Comparison one) {
    var difference = one.nameA() + " − " + one.nameB() + " within a round";
    var table = new TextTable("", one.nameA(), one.nameB(), difference);
    for (var metric : CompareCommand.METRICS) {
      table.row(
          metric.title,
          one.a(metric).text(metric),
          one.b(metric).text(metric),
          one.difference(metric).text(metric));
    }
    return table.render();
  }

  private static String proxyCost(Comparison one) {
    return "the proxy at %s/s: %s CPU µs per request of its own, %s of the cell; latency p50 %s ms, p99 %s ms more%n"
        .formatted(
            Rates.plain(one.ratePerSec()),
            one.a(Metric.PROXY_REQUEST_CPU).text(Metric.PROXY_REQUEST_CPU),
            one.cellCpuPerProxyRequest().text(Metric.PROXY_REQUEST_CPU),
            one.difference(Metric.P50).text(Metric.P50),
            one.difference(Metric.P99).text(Metric.P99));
  }
}
