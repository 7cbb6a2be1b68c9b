package dev.queencell.measure.summary;

import dev.queencell.measure.point.MeasuredSpan;
import dev.queencell.measure.point.Point;
import dev.queencell.platform.Json;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Splits a benchmark run that alternates between the two set-ups (sides) of an A/B comparison into
 * one result ({@link Point}) for each time slice.
 *
 * <p>A sample that spans the edge of a slice holds the CPU of both sides, and would shrink their
 * difference. So a slice is measured only from its first sample to its last.
 */
final class Slices {
  private Slices() {}

  /** The run's slices in order; empty for a run that is not paired. */
  static List<Point> of(Point run) {
    return run.record().path("slices").valueStream().map(slice -> point(run, slice)).toList();
  }

  private static Point point(Point run, JsonNode slice) {
    var window =
        run.usage().isEmpty()
            ? MeasuredSpan.NONE
            : MeasuredSpan.at(
                run.usage(), slice.path("startEpochMs").asLong(0), slice.path("seconds").asInt(0));
    var usage = run.usage().stream().filter(one -> window.contains(one.monotonicMs())).toList();
    return new Point(
        run.runId(), Json.object(), slice, run.sampler(), usage, run.database(), List.of());
  }
}
