package dev.queencell.measure.page;

import dev.queencell.measure.figure.ComparisonFigure;
import dev.queencell.measure.figure.Group;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.series.CompareText;
import dev.queencell.measure.series.CompareText.Row;
import dev.queencell.measure.series.Comparison;
import dev.queencell.measure.series.Metric;
import dev.queencell.measure.series.PairedEstimate;
import java.util.ArrayList;
import java.util.List;

/**
 * The opening section of a report on an A/B comparison: the result in a sentence, a chart and a
 * table.
 *
 * @param number its place among the report's comparisons, from 1
 */
record ComparisonSection(Comparison sides, int number) {
  private static final String OF_SLICES =
      "Each round is two consecutive slices of one run, one for each side, in random order.";
  private static final String OF_POINTS = "Each round is one point of each side.";
  private static final String TRIMMED =
      " Each row of the table omits the 20% of rounds with the lowest difference, and the 20% with the highest.";

  String sentence() {
    return CompareText.sentence(sides);
  }

  List<String> notes() {
    var notes = new ArrayList<>(CompareText.notes(sides));
    var doubts = Doubt.warning("", sides.points());
    if (!doubts.isEmpty()) {
      notes.addFirst(doubts + ".");
    }
    return notes;
  }

  boolean hasRounds() {
    return !sides.rounds().isEmpty();
  }

  /** The chart, with the method as its text. */
  Group group() {
    var figure = ComparisonFigure.of(sides, number);
    boolean isTrimmed = sides.estimate(Metric.CELL_CPU).isTrimmed();
    var method = (sides.isPaired() ? OF_SLICES : OF_POINTS) + (isTrimmed ? TRIMMED : "");
    return new Group(figure.id(), figure.title(), method, List.of(figure));
  }

  Table<Row> table() {
    return Table.of(CompareText.rows(sides))
        .text(CompareText.estimator(sides) + " of the rounds", Row::name)
        .number(sides.nameA(), row -> estimate(row).text(estimate(row).a(), row.unit()))
        .number(sides.nameB(), row -> estimate(row).text(estimate(row).b(), row.unit()))
        .number("difference", row -> estimate(row).differenceText(row.unit()))
        .text("± is 95% confidence", row -> estimate(row).remark());
  }

  private PairedEstimate estimate(Row row) {
    return sides.estimate(row.metric());
  }
}
