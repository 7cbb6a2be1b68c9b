package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Doubt;
import dev.queencell.platform.TextTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Puts an A/B comparison into words. The terminal and the report share the sentence, the notes, and
 * the table's rows.
 */
public final class CompareText {
  private static final Row CPU = new Row(Metric.CELL_CPU, "CPU per message", " µs");
  private static final Row MEDIAN = new Row(Metric.P50, "median latency", " ms");
  private static final Row P99 = new Row(Metric.P99, "p99 latency", " ms");
  private static final Row COMMITS = new Row(Metric.COMMITS, "commits per message", "");
  private static final Row WAL = new Row(Metric.WAL_BYTES, "WAL per message", " B");

  private static final List<Row> OF_SENTENCE = List.of(CPU, MEDIAN, P99, COMMITS, WAL);
  private static final List<Row> CPU_BY_PROCESS =
      List.of(
          new Row(Metric.PROXY_CPU, "of that, the proxy", " µs"),
          new Row(Metric.BROKER_CPU, "of that, the broker", " µs"),
          new Row(Metric.PG_CPU, "of that, PostgreSQL", " µs"));
  private static final List<Row> BELOW_CPU =
      List.of(
          MEDIAN,
          new Row(Metric.P90, "p90 latency", " ms"),
          P99,
          COMMITS,
          WAL,
          new Row(Metric.FSYNC, "mean WAL sync", " µs"));

  private CompareText() {}

  /** A metric of the table; {@code unit} follows each of its numbers. */
  public record Row(Metric metric, String name, String unit) {}

  /**
   * The table's rows. The proxy's price is what the whole cell needs more; its process's own CPU
   * would read as a second price, and stays in the comparison's files.
   */
  public static List<Row> rows(Comparison sides) {
    var byProcess = sides.isOfProxy() ? List.<Row>of() : CPU_BY_PROCESS;
    return Stream.of(List.of(CPU), byProcess, BELOW_CPU).flatMap(List::stream).toList();
  }

  /** For a terminal: a table for each rate, and then each rate's sentence. */
  static String render(int plannedRounds, List<Comparison> comparisons) {
    var text = new StringBuilder();
    for (var one : comparisons) {
      text.append(
          "%s/s, %d of %d rounds, %s ± 95%% confidence%s%n"
              .formatted(
                  Rates.plain(one.ratePerSec()),
                  one.rounds().size(),
                  plannedRounds,
                  estimator(one),
                  Doubt.warning("; ", one.points())));
      if (!one.rounds().isEmpty()) {
        text.append(table(one));
      }
      notes(one).forEach(note -> text.append(note).append('\n'));
      text.append('\n');
    }
    comparisons.forEach(one -> text.append(sentence(one)).append('\n'));
    return text.toString();
  }

  public static String estimator(Comparison sides) {
    return sides.estimate(Metric.CELL_CPU).isTrimmed() ? "trimmed mean" : "mean";
  }

  private static String table(Comparison sides) {
    var table = new TextTable("", sides.nameA(), sides.nameB(), "difference", "");
    for (var row : rows(sides)) {
      var one = sides.estimate(row.metric());
      table.row(
          row.name(),
          one.text(one.a(), row.unit()),
          one.text(one.b(), row.unit()),
          one.differenceText(row.unit()),
          one.remark());
    }
    return table.render();
  }

  /** The rounds that don't count, and what the proxy's price leaves out. */
  public static List<String> notes(Comparison sides) {
    var notes = new ArrayList<String>();
    for (var flaw : Comparison.Flaw.values()) {
      if (sides.leftOut(flaw) > 0) {
        notes.add(
            "Left out %d of %s: %s."
                .formatted(sides.leftOut(flaw), rounds(sides.measured().size()), flaw.text));
      }
    }
    if (sides.isOfProxy() && !sides.rounds().isEmpty()) {
      notes.add(
          "The idle proxy and tenant-state service count on both sides, so the difference leaves out what they cost at rest.");
    }
    return notes;
  }

  /**
   * What side A adds or saves beside side B, and the interval of each cost that does not differ.
   */
  public static String sentence(Comparison sides) {
    var rate = Rates.plain(sides.ratePerSec());
    int counting = sides.rounds().size();
    if (counting == 0) {
      return "At %s messages/s, no round counts for %s.".formatted(rate, sides.title());
    }
    var added = new ArrayList<String>();
    var saved = new ArrayList<String>();
    var same = new ArrayList<String>();
    var unknown = new ArrayList<String>();
    for (var row : OF_SENTENCE) {
      var estimate = sides.estimate(row.metric());
      if (estimate.isSignificant()) {
        (estimate.difference() > 0 ? added : saved).add(amount(row, estimate));
      } else if (Double.isNaN(estimate.margin())) {
        unknown.add(row.name());
      } else {
        same.add("%s (%s)".formatted(row.name(), estimate.rangeText(row.unit())));
      }
    }
    var changes = new ArrayList<String>();
    addClause(changes, "adds ", added, " and ");
    addClause(changes, "saves ", saved, " and ");
    var clauses = new ArrayList<String>();
    var subject =
        sides.isOfProxy()
            ? "the proxy "
            : "compared with %s, %s ".formatted(sides.nameB(), sides.nameA());
    addClause(clauses, subject, changes, ", and ");
    addClause(clauses, "no difference found in ", same, " or ");
    addClause(clauses, "too few rounds to compare ", unknown, " or ");
    int leftOut = sides.measured().size() - counting;
    return "At %s messages/s, %s%s (95%% confidence, %s%s)."
        .formatted(
            rate,
            changes.isEmpty() ? "for %s, ".formatted(sides.title()) : "",
            String.join("; ", clauses),
            rounds(counting),
            leftOut == 0 ? "" : ", %d more left out".formatted(leftOut));
  }

  private static String rounds(int count) {
    return count + (count == 1 ? " round" : " rounds");
  }

  /** A share of CPU is one of the dearer side's; other shares are of side B. */
  private static String amount(Row row, PairedEstimate estimate) {
    var amount = estimate.differenceText(row.unit()).replaceFirst("^[+−]", "");
    var text = amount + (row.unit().isEmpty() ? " " : " of ") + row.name();
    double percent = 100 * Math.abs(estimate.difference());
    if (row.equals(CPU)) {
      var share = Numbers.rounded(percent / Math.max(estimate.a(), estimate.b()), 0);
      return "%s (%s%% of the cell’s CPU)".formatted(text, share);
    }
    if ((row.equals(COMMITS) || row.equals(WAL)) && estimate.b() > 0) {
      var sign = estimate.difference() > 0 ? "+" : "−";
      return "%s (%s%s%%)".formatted(text, sign, Numbers.rounded(percent / estimate.b(), 0));
    }
    return text;
  }

  private static void addClause(List<String> clauses, String lead, List<String> items, String and) {
    if (!items.isEmpty()) {
      var first = String.join(", ", items.subList(0, items.size() - 1));
      clauses.add(lead + (first.isEmpty() ? "" : first + and) + items.getLast());
    }
  }
}
