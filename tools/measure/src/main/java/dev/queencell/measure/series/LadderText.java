package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.platform.TextTable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Formats a search for the highest sustainable rate for a terminal: a line per step, a table, a
 * chart, and a sentence with the result.
 */
final class LadderText {
  private static final int BAR_WIDTH = 40;

  private LadderText() {}

  /** One line on a step that has just been measured. */
  static String line(Rung rung) {
    return "delivered %s/s, p99 %s ms, %s cores, %s CPU µs/msg: %s; %s"
        .formatted(
            Metric.ARRIVED.text(rung.point()),
            Metric.P99.text(rung.point()),
            Metric.CELL_CORES.text(rung.point()),
            Metric.CELL_CPU.text(rung.point()),
            rung.passes() ? "passed" : rung.failure(),
            rung.point().heldRate().text());
  }

  static String table(Ladder ladder) {
    var header = new ArrayList<>(List.of("rate/s"));
    Metric.OF_LADDER_TABLE.forEach(metric -> header.add(metric.title));
    header.addAll(List.of("limited by", "result"));
    var table = new TextTable(header.toArray(String[]::new));
    for (var rung : ladder.rungs()) {
      var cells = new ArrayList<String>();
      cells.add(Rates.plain(rung.ratePerSec()));
      Metric.OF_LADDER_TABLE.forEach(metric -> cells.add(metric.text(rung.point())));
      cells.add(rung.point().text("limitedBy"));
      cells.add(rung.passes() ? "passed" : rung.failure());
      table.row(cells.toArray());
    }
    return table.render();
  }

  /** What was delivered of what was offered, and p99 on a scale of powers of ten. */
  static String chart(Ladder ladder) {
    if (ladder.rungs().isEmpty()) {
      return "";
    }
    double top = ladder.rungs().getLast().ratePerSec();
    var table =
        new TextTable("rate/s", "delivered (.: offered only)", "p99 ms (:: per power of 10)");
    for (var rung : ladder.rungs()) {
      int offered = cells(rung.ratePerSec() / top);
      int delivered = Math.min(offered, cells(Metric.ARRIVED.of(rung.point()) / top));
      table.row(
          Rates.plain(rung.ratePerSec()),
          "#".repeat(delivered) + ".".repeat(offered - delivered),
          magnitude(Metric.P99.of(rung.point())) + Metric.P99.text(rung.point()));
    }
    return table.render();
  }

  /**
   * The ceiling, what limits it, and whether its rate was held: a step can pass although messages
   * were shed.
   */
  static String ceiling(Ladder ladder) {
    var ceiling = ladder.ceiling();
    var limit = ladder.limit();
    if (ladder.rungs().isEmpty()) {
      return "no step was measured";
    }
    var open = ladder.next().isEmpty() ? "" : " so far, the ladder is not finished";
    var found =
        ceiling.map(rung -> "ceiling %s/s%s".formatted(Rates.plain(rung.ratePerSec()), open));
    var why = limit.map(rung -> "limited by %s: %s".formatted(ladder.limitedBy(), failure(rung)));
    boolean saturated =
        Stream.concat(ceiling.stream(), limit.stream())
            .anyMatch(rung -> rung.point().flag("loaderSaturated"));
    var text = found.orElse("no rate passed") + ", " + why.orElse("and no higher rate was tried");
    text += ceiling.map(rung -> "; at the ceiling: " + rung.point().heldRate().text()).orElse("");
    return saturated ? text + "; the loader was saturated, so latencies are partly its own" : text;
  }

  private static String failure(Rung rung) {
    var rate = Rates.plain(rung.ratePerSec());
    var throttled = Numbers.percent(Metric.THROTTLED.of(rung.point()));
    return "at %s/s %s, %s throttled".formatted(rate, rung.failure(), throttled);
  }

  private static int cells(double share) {
    return Double.isFinite(share) ? (int) Math.round(share * BAR_WIDTH) : 0;
  }

  /** Ten cells for every power of ten above 1 ms. */
  private static String magnitude(double ms) {
    int cells = ms > 1 ? (int) Math.round(Math.log10(ms) * 10) : 0;
    return ":".repeat(cells) + (cells > 0 ? " " : "");
  }
}
