package dev.queencell.measure.summary;

import dev.queencell.measure.point.MeasuredSpan;
import dev.queencell.measure.sample.Sample;
import java.util.List;

/**
 * The CPU use of the broker's two single-threaded stages, in microseconds a second; NaN where it is
 * not known. A thread and the PostgreSQL backend that it waits for are one stage. More CPUs speed
 * up neither stage, so the slower one bounds the rate on any machine.
 *
 * @param writer the stage that computes the outcome of each request, and does a part of the
 *     compression
 * @param journal the stage that writes the commits; 0 where the writer does that too
 */
record Stages(double writer, double journal) {
  static Stages in(MeasuredSpan window, List<Sample> threads) {
    var backend = window.total(linesOf(threads, "pg", "journal"), "cpuMicros");
    // The backend has a line in every sample, and an idle thread has none.
    double seconds = backend.coveredMs() / 1_000;
    double writer = window.total(linesOf(threads, "broker", "writer"), "cpuMicros").amount();
    double journal = window.total(linesOf(threads, "broker", "journal"), "cpuMicros").amount();
    if (seconds == 0) {
      return new Stages(Double.NaN, Double.NaN);
    }
    return journal == 0
        ? new Stages((writer + backend.amount()) / seconds, 0)
        : new Stages(writer / seconds, (journal + backend.amount()) / seconds);
  }

  private static List<Sample> linesOf(List<Sample> threads, String unit, String thread) {
    return threads.stream()
        .filter(line -> line.label("unit").equals(unit) && line.label("thread").equals(thread))
        .toList();
  }

  double slowest() {
    return Math.max(writer, journal);
  }
}
