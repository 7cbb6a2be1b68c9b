package dev.queencell.measure.summary;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.measure.point.MeasuredSpan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServiceCountersTest {
  private static final String PUSHES = "queencell_proxy_requests_seconds_count{class=\"push\"}";
  private static final String POPS = "queencell_proxy_requests_seconds_count{class=\"pop\"}";
  private static final MeasuredSpan WINDOW = new MeasuredSpan(2_000, 6_000);

  /** One line of a sample file; a test may write the lines in any order. */
  private record Line(long atMs, String series, double value) {}

  private final List<Line> lines = new ArrayList<>();

  @Test
  void theLabelsOfACounterAddUpOverTheWindowOnly() {
    for (int second = 0; second <= 8; second++) {
      value(second * 1_000L, PUSHES, 1_000 + 100.0 * second);
      value(second * 1_000L, POPS, 10.0 * second);
      value(second * 1_000L, "queencell_proxy_requests_seconds_count_of_others", 7.0 * second);
    }
    assertEquals(110, perSecond(), 1e-9);
  }

  @Test
  void whatGrewOverAnEdgeOfTheWindowCountsByItsTimeInside() {
    for (int at = 500; at <= 8_500; at += 1_000) {
      value(at, PUSHES, at < 2_500 ? 0 : 40);
    }
    // 40 between 1.5 and 2.5 s: half of that second is inside.
    assertEquals(20 / 4.0, perSecond(), 1e-9);
  }

  @Test
  void aLineThatIsMissingBecauseNothingChangedSpreadsNoIncrease() {
    for (int second = 0; second <= 8; second++) {
      value(second * 1_000L, "up", second);
    }
    value(0, PUSHES, 5);
    value(7_000, PUSHES, 500);
    assertEquals(0, perSecond());
    value(4_000, PUSHES, 45);
    assertEquals(40 / 4.0, perSecond(), 1e-9);
  }

  @Test
  void aSeriesThatAppearsLaterBeganAtNothing() {
    for (int second = 0; second <= 8; second++) {
      value(second * 1_000L, "up", second);
    }
    value(3_000, PUSHES, 80);
    assertEquals(20, perSecond(), 1e-9);
  }

  @Test
  void aRestartedServiceBeginsAtNothing() {
    for (int second = 0; second <= 8; second++) {
      value(second * 1_000L, PUSHES, second < 4 ? 1_000 + 10 * second : 10 * (second - 3));
    }
    assertEquals(10, perSecond(), 1e-9);
  }

  @Test
  void aServiceThatFellSilentOrHasNoSuchCounterIsNotKnown() {
    assertEquals(Double.NaN, perSecond());
    for (int second = 0; second <= 3; second++) {
      value(second * 1_000L, PUSHES, second);
    }
    assertEquals(Double.NaN, perSecond());
    assertEquals(Double.NaN, counters().perSecond(WINDOW, "broker", "queencell_commits_total"));
  }

  private void value(long atMs, String series, double value) {
    lines.add(new Line(atMs, series, value));
  }

  private double perSecond() {
    return counters().perSecond(WINDOW, "proxy", ServiceCounters.PROXY_REQUESTS);
  }

  private ServiceCounters counters() {
    var counters = new ServiceCounters();
    lines.stream()
        .sorted(Comparator.comparingLong(Line::atMs))
        .forEach(line -> counters.add("proxy", line.atMs(), line.series(), line.value()));
    return counters;
  }
}
