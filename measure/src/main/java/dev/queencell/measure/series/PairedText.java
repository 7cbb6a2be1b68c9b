package dev.queencell.measure.series;

import dev.queencell.cell.output.TextTable;
import dev.queencell.measure.file.Numbers;
import java.util.ArrayList;
import java.util.List;

/**
 * Formats the result of a paired A/B comparison, in which one run alternates between two set-ups: a
 * table for the terminal, and a concluding sentence.
 */
public final class PairedText {
  /** Why the broker's side of a paired comparison has a cost for the proxy too. */
  public static final String IDLE_COSTS =
      "The idle proxy and tenant-state service count on both sides, so the difference leaves out what they cost at rest.";

  private static final List<Metric> ROWS =
      List.of(
          Metric.CELL_CPU,
          Metric.PROXY_CPU,
          Metric.BROKER_CPU,
          Metric.PG_CPU,
          Metric.P50,
          Metric.P90,
          Metric.P99,
          Metric.COMMITS);

  private static final List<Headline> HEADLINES =
      List.of(
          new Headline(Metric.CELL_CPU, "CPU per message", " µs"),
          new Headline(Metric.P50, "median latency", " ms"),
          new Headline(Metric.P99, "p99 latency", " ms"));

  private PairedText() {}

  /** A metric that the sentence reports. */
  private record Headline(Metric metric, String name, String unit) {}

  /** What side A adds in CPU, median latency and p99 latency, or that no difference was found. */
  public static String sentence(Comparison sides) {
    var added = new ArrayList<String>();
    var same = new ArrayList<String>();
    var unknown = new ArrayList<String>();
    for (var headline : HEADLINES) {
      var estimate = sides.estimate(headline.metric());
      if (estimate.isSignificant()) {
        added.add(amount(headline, estimate));
      } else {
        (Double.isNaN(estimate.margin()) ? unknown : same).add(headline.name());
      }
    }
    var adds =
        sides.isOfProxy()
            ? "the proxy adds "
            : "compared with %s, %s adds ".formatted(sides.nameB(), sides.nameA());
    var clauses = new ArrayList<String>();
    addClause(clauses, adds, added, " and ");
    addClause(clauses, "no difference found in ", same, " or ");
    addClause(clauses, "too few rounds to compare ", unknown, " or ");
    int rounds = sides.rounds().size();
    return "At %s messages/s, %s (95%% confidence, %d round%s)."
        .formatted(
            Rates.plain(sides.ratePerSec()),
            String.join("; ", clauses),
            rounds,
            rounds == 1 ? "" : "s");
  }

  private static String amount(Headline headline, PairedEstimate estimate) {
    var text = estimate.differenceText(headline.unit()).replace("+", "") + " of " + headline.name();
    double share = estimate.difference() / estimate.a();
    return headline.metric() == Metric.CELL_CPU && share > 0
        ? "%s (%s%% of the cell’s CPU)".formatted(text, Numbers.rounded(share * 100, 0))
        : text;
  }

  private static void addClause(List<String> clauses, String lead, List<String> items, String and) {
    if (!items.isEmpty()) {
      var first = String.join(", ", items.subList(0, items.size() - 1));
      clauses.add(lead + (first.isEmpty() ? "" : first + and) + items.getLast());
    }
  }

  static String table(Comparison sides) {
    var difference = sides.nameA() + " − " + sides.nameB();
    var table = new TextTable("", sides.nameA(), sides.nameB(), difference, "");
    for (var metric : ROWS) {
      var one = sides.estimate(metric);
      table.row(
          metric.title,
          one.text(one.a(), ""),
          one.text(one.b(), ""),
          one.differenceText(""),
          one.remark());
    }
    return table.render() + (sides.isOfProxy() ? IDLE_COSTS + "\n" : "");
  }
}
