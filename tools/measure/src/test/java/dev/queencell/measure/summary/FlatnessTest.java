package dev.queencell.measure.summary;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Runs that write 1 MiB of WAL a second, while the broker's memory is flat and its cache grows. */
class FlatnessTest {
  private static final long MIB = 1 << 20;

  @Test
  void aDatabaseThatFilledUpInTheFirstTwoThirdsIsFlat() {
    assertEquals(
        "The database is flat: 200 MiB, +0.0 MiB an hour over the last third. The broker's memory:"
            + " 90 MiB, +0.0 MiB an hour.",
        Flatness.sentence(run(300, 20, second -> Math.min(2 * second, 200) * MIB)));
  }

  @Test
  void theSawtoothOfVacuumsIsNoGrowthWhereverItsTeethFall() {
    for (int phase = 0; phase < 60; phase += 5) {
      int shift = phase;
      var point = run(300, 20, second -> 85 * MIB + (second + shift) % 60 * MIB / 10);
      assertTrue(Flatness.sentence(point).contains("is flat: 91 MiB, +0.0"), "phase " + phase);
    }
  }

  @Test
  void neitherALargeDatabaseNorALongRunHidesGrowth() {
    var large = run(300, 20, second -> 100_000 * MIB + second * MIB / 4);
    assertTrue(Flatness.sentence(large).contains("GROWING: 100074 MiB, +900.0 MiB an hour"));
    var leak = run(30_000, 20, second -> 100 * MIB + second * MIB / 360);
    assertTrue(Flatness.sentence(leak).contains("GROWING: 183 MiB, +10.0 MiB an hour"));
  }

  @Test
  void aRunThatIsShortOrEndsBeforeItsRetentionHasNoVerdict() {
    assertTrue(Flatness.sentence(run(60, 20, _ -> MIB)).contains("(that takes 120 s of load)"));
    var kept = run(300, 300, _ -> MIB);
    assertTrue(kept.summary().path("databaseFlat").isNull());
    assertTrue(Flatness.sentence(kept).contains("lower -completed-retention"));
  }

  @Test
  void aRunThatIsTooShortHasSizesButNoRateAndCrossesEveryGrowthThreshold() {
    var brief = run(60, 20, second -> second * MIB);
    assertEquals(
        "No verdict on the database's growth (that takes 120 s of load): 55 MiB. The broker's memory: 90 MiB.",
        Flatness.sentence(brief));
    for (var point : List.of(brief, run(300, 300, _ -> MIB))) {
      assertTrue(point.summary().at("/databaseGrowth/bytesPerHour").isNull());
      assertEquals(
          List.of(false, false),
          passed(point, "--growth-limit-mib 1000000 --memory-growth-limit-mib 1000000"));
    }
  }

  @Test
  void aGoodLatencyPassesOnlyIfTheOfferedMessagesArrivedOrTheLoopIsClosed() {
    var summary = Json.object().put("offeredPerSec", 100).put("achievedPushPerSec", 100);
    summary.putObject("latencyMs").put("p99", 20);
    var point = Point.of("r", summary);
    summary.put("deliveredPerSec", 97);
    assertEquals(List.of(true), passed(point, "--p99-limit-ms 20"));
    summary.put("deliveredPerSec", 96);
    assertEquals(List.of(false), passed(point, "--p99-limit-ms 20"));
    summary.put("mode", "max");
    assertEquals(List.of(true), passed(point, "--p99-limit-ms 20"));
  }

  @Test
  void eachThresholdIsCheckedAndAnUnknownFigureCrossesItsOwn() {
    var point = run(300, 20, second -> second * MIB / 360);
    assertEquals(List.of(), passed(point, ""));
    var wide = "--rate-held --p99-limit-ms 20 --growth-limit-mib 11 --memory-growth-limit-mib 0";
    assertEquals(List.of(true, true, true, true), passed(point, wide));
    assertEquals(List.of(false, false), passed(point, "--p99-limit-ms 19 --growth-limit-mib 9"));
    assertEquals(List.of(false, false, false, false), passed(Point.of("r", Json.object()), wide));
  }

  private static List<Boolean> passed(Point point, String options) {
    var words = options.isEmpty() ? new String[0] : options.split(" ", -1);
    var checks = CommandLine.populateCommand(new Thresholds(), words).check(point);
    return checks.stream().map(Thresholds.Check::passed).toList();
  }

  private static Point run(int seconds, int retentionSeconds, LongUnaryOperator bytesAt) {
    var record = Json.object().put("config", "config completed-retention=" + retentionSeconds);
    record.put("steadyStartEpochMs", Recorded.EPOCH_MS).put("steadySeconds", seconds);
    record.put("offeredPerSec", 100).put("achievedPushPerSec", 100).put("deliveredPerSec", 100);
    record.putObject("latencyMs").put("p99", 20);
    var usage = new ArrayList<Sample>();
    var database = new ArrayList<Sample>();
    for (long second = 5; second <= seconds; second += 5) {
      var memory = Map.of("memoryBytes", (90 + second) * MIB, "pageCacheBytes", second * MIB);
      usage.add(Recorded.line("broker", second * 1_000, 5_000, memory));
      var sizes = Map.of("databaseBytes", bytesAt.applyAsLong(second), "walBytes", 5 * MIB);
      database.add(Recorded.line("", second * 1_000, 5_000, sizes));
    }
    var point = new Point("r", Json.object(), record, Json.object(), usage, database, List.of());
    return Point.of("r", Summary.of(point, new ServiceCounters(), List.of()));
  }
}
