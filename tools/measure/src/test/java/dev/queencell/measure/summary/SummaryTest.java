package dev.queencell.measure.summary;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import dev.queencell.measure.series.Metric;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests the summary of a benchmark run with known results: 60 s, steady from 10 s to 50 s, 2,000
 * messages a second, the cell using 0.5 of its one core.
 */
class SummaryTest {
  private static final List<String> PROMISED =
      List.of(
          "runId",
          "verdict",
          "target",
          "capped",
          "offeredPerSec",
          "achievedPushPerSec",
          "deliveredPerSec",
          "steadySeconds",
          "missing",
          "duplicate",
          "crossTenant",
          "cellCores",
          "cellCpuMicrosPerMessage",
          "cpuMicrosPerMessage",
          "loaderCores",
          "loaderSaturated",
          "throttledShare",
          "commitsPerMessage",
          "walBytesPerMessage",
          "memoryPeakBytes",
          "latencyMs",
          "topWaitEvents",
          "limitedBy",
          "sampleGaps",
          "samplerDied",
          "samplerCores",
          "othersCores",
          "neighbours");

  private static final Map<String, Long> CPU_MICROS =
      Map.of(
          "broker", 200_000L, "proxy", 120_000L, "state", 2_000L, "pg", 176_000L, "statepg",
          2_000L);

  private static ObjectNode record() {
    var record = Json.object();
    record.put("runId", "r1").put("verdict", "PASS").put("target", "proxy");
    record.put("offeredPerSec", 2_000.0).put("achievedPushPerSec", 1_999.5);
    record.put("deliveredPerSec", 1_998.0).put("deliveredInSteady", 80_000);
    record.put("steadySeconds", 40.0).put("steadyStartEpochMs", Recorded.EPOCH_MS + 10_000);
    record.put("steadyEndEpochMs", Recorded.EPOCH_MS + 50_000);
    record.put("missing", 0).put("duplicate", 0).put("crossTenant", 0);
    record.put("loaderCores", 0.3).put("loaderSaturated", false);
    record.putObject("latencyMs").put("p50", 4.1).put("p99", 20.5);
    return record;
  }

  private static ObjectNode sampler() {
    return Json.object()
        .put("capped", true)
        .put("capCpus", 1.0)
        .put("capMemoryBytes", 4L << 30)
        .put("hostCpus", 2)
        .put("intervalMs", 1_000);
  }

  private static List<Sample> usage() {
    var usage = new ArrayList<Sample>();
    usage.addAll(
        Recorded.unit(
            "slice",
            60,
            Map.of(
                "cpuMicros",
                500_000L,
                "periods",
                10L,
                "throttledPeriods",
                1L,
                "throttledMicros",
                30_000L,
                "memoryBytes",
                800L,
                "pageCacheBytes",
                300L,
                "memoryPeakBytes",
                1_000L)));
    CPU_MICROS.forEach((unit, micros) ->
        usage.addAll(Recorded.unit(unit, 60, Map.of("cpuMicros", micros, "memoryBytes", 100L))));
    usage.addAll(Recorded.unit("loader", 60, Map.of("cpuMicros", 310_000L)));
    usage.addAll(Recorded.unit("sampler", 60, Map.of("cpuMicros", 12_000L)));
    usage.addAll(Recorded.unit("samplerSessions", 60, Map.of("cpuMicros", 3_000L)));
    usage.addAll(Recorded.unit("machine", 60, Map.of("cpuMicros", 900_000L)));
    return usage;
  }

  private static List<Sample> database() {
    return Recorded.unit(
        "",
        60,
        Map.of(
            "commits", 440L, "walBytes", 900_000L, "walFsyncs", 220L, "walFsyncMicros", 110_000L));
  }

  private static Point point(
      ObjectNode record,
      ObjectNode sampler,
      List<Sample> usage,
      List<Sample> database,
      List<Sample> waits) {
    return new Point("r1", Json.object(), record, sampler, usage, database, waits);
  }

  private static JsonNode summary(ObjectNode record, List<Sample> usage, List<Sample> database) {
    return Summary.of(point(record, sampler(), usage, database, List.of()), counters(), List.of());
  }

  /** 3,000 requests a second at the proxy; the broker allocates 4 MB a second. */
  private static ServiceCounters counters() {
    var counters = new ServiceCounters();
    for (int second = 0; second <= 60; second++) {
      long atMs = second * 1_000L;
      counters.add("proxy", atMs, ServiceCounters.PROXY_REQUESTS + "{}", 3_000.0 * second);
      counters.add("broker", atMs, ServiceCounters.ALLOCATED_BYTES, 4_000_000.0 * second);
    }
    return counters;
  }

  @Test
  void whatTheServicesCountBecomesCostsPerRequestAndMessage() {
    var summary = summary(record(), usage(), database());
    assertEquals(3_000, summary.path("proxyRequestsPerSec").doubleValue());
    assertEquals(1.5, summary.path("proxyRequestsPerMessage").doubleValue());
    assertEquals(40, summary.path("proxyCpuMicrosPerRequest").doubleValue());
    assertEquals(2_000, summary.path("allocatedBytesPerMessage").path("broker").doubleValue());
    assertTrue(summary.path("allocatedBytesPerMessage").path("proxy").isNull());
    assertEquals(150, summary.path("loaderCpuMicrosPerMessage").doubleValue());
  }

  @Test
  void everyPromisedKeyIsThere() {
    var summary = summary(record(), usage(), database());
    for (var key : PROMISED) {
      assertTrue(summary.has(key), key);
    }
  }

  @Test
  void costsAreWhatTheCellUsedOverWhatItDelivered() {
    var summary = summary(record(), usage(), database());
    assertEquals(0.5, summary.path("cellCores").doubleValue());
    assertEquals(250, summary.path("cellCpuMicrosPerMessage").doubleValue());
    assertEquals(100, summary.path("cpuMicrosPerMessage").path("broker").doubleValue());
    assertEquals(60, summary.path("cpuMicrosPerMessage").path("proxy").doubleValue());
    assertEquals(88, summary.path("cpuMicrosPerMessage").path("pg").doubleValue());
    assertEquals(0.22, summary.path("commitsPerMessage").doubleValue());
    assertEquals(450, summary.path("walBytesPerMessage").doubleValue());
    assertEquals(500, summary.path("walFsyncMicrosMean").doubleValue());
    assertEquals(0.1, summary.path("throttledShare").doubleValue());
    assertEquals(800, summary.path("memoryPeakBytes").path("slice").longValue());
    assertEquals(500, summary.at("/memoryPeakWithoutCacheBytes/slice").longValue());
    assertEquals(100, summary.path("memoryPeakBytes").path("broker").longValue());
    assertEquals("nothing", summary.path("limitedBy").asString());
    assertEquals(1.0, summary.path("sampleCoverage").doubleValue());
    assertEquals(0.012, summary.path("samplerCores").doubleValue());
    assertEquals(0.003, summary.path("samplerSessionCores").doubleValue());
    assertEquals(0.078, summary.path("othersCores").doubleValue(), 1e-9);
    assertTrue(summary.path("capped").booleanValue());
  }

  @Test
  void othersUseNothingWhenTheMachineCountsLessThanItsParts() {
    var usage = new ArrayList<>(Recorded.unit("machine", 60, Map.of("cpuMicros", 700_000L)));
    usage.addAll(Recorded.unit("slice", 60, Map.of("cpuMicros", 500_000L)));
    usage.addAll(Recorded.unit("sampler", 60, Map.of("cpuMicros", 12_000L)));
    assertTrue(summary(record(), usage, database()).path("othersCores").isNull(), "no loader");

    usage.addAll(Recorded.unit("loader", 60, Map.of("cpuMicros", 310_000L)));
    assertEquals(0, summary(record(), usage, database()).path("othersCores").asDouble(-1));
  }

  @Test
  void rampAndDrainAreLeftOut() {
    var usage = new ArrayList<Sample>();
    for (var line : usage()) {
      boolean steady = line.monotonicMs() > 10_000 && line.monotonicMs() <= 50_000;
      Function<String, Long> values =
          line.value("cpuMicros") < 0 || steady ? line.values() : Map.of("cpuMicros", 9L)::get;
      usage.add(
          new Sample(line.monotonicMs(), line.epochMs(), line.spanMs(), line.labels(), values));
    }
    var summary = summary(record(), usage, database());
    assertEquals(250, summary.path("cellCpuMicrosPerMessage").doubleValue());
  }

  @Test
  void missingSecondsChangeTheReportAndNotTheCost() {
    var usage = new ArrayList<Sample>();
    for (var line : usage()) {
      long second = line.monotonicMs() / 1_000;
      if (!line.label("unit").equals("slice") || second < 20 || second > 23) {
        usage.add(line);
      } else if (second == 23) {
        usage.add(Recorded.line("slice", 23_000, 4_000, Map.of("cpuMicros", 2_000_000L)));
      }
    }
    var summary = summary(record(), usage, database());
    assertEquals(250, summary.path("cellCpuMicrosPerMessage").doubleValue());
    assertEquals(1, summary.path("sampleGaps").size());
    assertEquals(19_000, summary.path("sampleGaps").path(0).path("afterMs").longValue());
    assertEquals(3, summary.path("sampleGaps").path(0).path("seconds").longValue());
    assertEquals(0.925, summary.path("sampleCoverage").doubleValue());
  }

  @Test
  void aSamplerThatDiedLateStillGivesTheCostAndOneThatDiedEarlyGivesNone() {
    var late = usage().stream().filter(line -> line.monotonicMs() <= 40_000).toList();
    assertEquals(
        250, summary(record(), late, database()).path("cellCpuMicrosPerMessage").doubleValue());
    var early = usage().stream().filter(line -> line.monotonicMs() <= 20_000).toList();
    var summary = summary(record(), early, database());
    assertTrue(summary.path("cellCpuMicrosPerMessage").isNull());
    assertTrue(summary.path("cellCores").isNull());
    assertFalse(summary.path("sampleGaps").isEmpty());
  }

  @Test
  void withoutAnySampleTheLoadersNumbersRemain() {
    var point = point(record(), Json.object(), List.of(), List.of(), List.of());
    var summary = Summary.of(point, new ServiceCounters(), List.of());
    for (var key : PROMISED) {
      assertTrue(summary.has(key), key);
    }
    assertEquals(2_000, summary.path("offeredPerSec").doubleValue());
    assertTrue(summary.path("commitsPerMessage").isNull());
    assertTrue(summary.path("throttledShare").isNull());
    assertTrue(summary.path("topWaitEvents").isNull());
    assertTrue(summary.path("capped").isNull());
    assertTrue(summary.path("samplerDied").isNull());
    assertEquals(0, summary.path("sampleCoverage").doubleValue());
  }

  @Test
  void aRestartInTheMiddleIsReported() {
    var usage = new ArrayList<>(usage());
    usage.add(Recorded.line("broker", 60_500, 500, Map.of("cpuMicros", 1L, "restarted", 1L)));
    var summary = summary(record(), usage, database());
    assertEquals(1, summary.path("restarts").path("broker").longValue());
    assertTrue(summary.path("restarts").path("pg").isNull(), "nobody looked at it");
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("process restarted; restarted during the run: broker 1"), table);
  }

  @Test
  void aStepOfTheWallClockIsReported() {
    var usage = new ArrayList<Sample>();
    for (var line : usage()) {
      long stepMs = line.monotonicMs() >= 30_000 ? -2_500 : 0;
      usage.add(
          new Sample(
              line.monotonicMs(),
              line.epochMs() + stepMs,
              line.spanMs(),
              line.labels(),
              line.values()));
    }
    var summary = summary(record(), usage, database());
    assertEquals(-2_500, summary.path("clockStepMs").longValue());
    assertEquals(250, summary.path("cellCpuMicrosPerMessage").doubleValue());
  }

  @Test
  void theCommonestWaitsOfClientsInTheWindowComeFirst() {
    var waits = new ArrayList<Sample>();
    for (int second = 1; second <= 60; second++) {
      waits.add(Recorded.wait(second * 1_000L, "IO", "WalSync", 3));
      waits.add(Recorded.wait(second * 1_000L, "CPU", "running", 1));
    }
    waits.add(Recorded.wait(5_000, "Lock", "relation", 1_000));
    var summary =
        Summary.of(
            point(record(), sampler(), usage(), database(), waits),
            new ServiceCounters(),
            List.of());
    assertEquals(2, summary.path("topWaitEvents").size());
    assertEquals("IO/WalSync", summary.path("topWaitEvents").path(0).path("event").asString());
    assertEquals(0.75, summary.path("topWaitEvents").path(0).path("share").doubleValue());
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("IO/WalSync 75.0%  CPU/running 25.0%  (seen 160)"), table);
  }

  @Test
  void aRunWithoutASteadyWindowIsSummarisedWholeAndSaysSo() {
    var record = record();
    record.remove(List.of("steadySeconds", "steadyStartEpochMs", "deliveredInSteady"));
    var summary = summary(record, usage(), database());
    assertEquals("whole run", summary.path("window").asString());
    assertEquals(60, summary.path("steadySeconds").doubleValue());
    assertEquals(500_000 / 1_998.0, summary.path("cellCpuMicrosPerMessage").doubleValue(), 1e-3);
  }

  @Test
  void nothingDeliveredIsNoCostPerMessage() {
    var record = record();
    record.put("deliveredInSteady", 0).put("deliveredPerSec", 0.0);
    var summary = summary(record, usage(), database());
    assertTrue(summary.path("cellCpuMicrosPerMessage").isNull());
    assertEquals(0.5, summary.path("cellCores").doubleValue());
  }

  @Test
  void costsDivideByAllThatArrivedAndTheRampsBacklogIsNobodyElsesTraffic() {
    var record = record().put("deliveredInSteady", 100_000);
    record.putObject("steadyTotals").put("offered", 80_000).put("shed", 0).put("accepted", 100_000);
    var summary = summary(record, usage(), database());
    assertEquals(1_998, summary.path("deliveredPerSec").doubleValue());
    assertEquals(200, summary.path("cellCpuMicrosPerMessage").doubleValue());
    assertEquals("[]", doubtsAtPushes(record, 2_500));
  }

  @Test
  void aCellThatWorksOffTheRampsBacklogShowsItsThroughputAndHasDeliveries() {
    var record = record().put("deliveredInSteady", 100_000).put("deliveredPerSec", 0);
    var point = Point.of("r1", summary(record, usage(), database()));
    assertEquals(2_500, Metric.ARRIVED.of(point));
    assertFalse(Doubt.NO_DELIVERIES.appliesTo(point));
  }

  @ParameterizedTest
  @CsvSource({
    "29, 29, 0, false",
    "30, 30, 0, true",
    "3200, 80000, 0, false",
    "3200, 80000, 76800, true"
  })
  void aCostPerMessageNeedsEnoughArrivals(int arrived, int offered, int shed, boolean hasCosts) {
    var record = record().put("deliveredInSteady", arrived);
    record.putObject("steadyTotals").put("offered", offered).put("shed", shed);
    var summary = summary(record, usage(), database());
    assertEquals(hasCosts, summary.path("cellCpuMicrosPerMessage").isNumber());
    var table = PointTable.render(Point.of("r1", summary));
    assertEquals(hasCosts, table.contains("/msg"), table);
    assertEquals(hasCosts, !table.contains("too few messages arrived"), table);
  }

  @Test
  void refusedAndFailedPushesAreNamed() {
    var record = record();
    record.putObject("totals").put("pushFailed", 1_000);
    record.withArray("tenants").addObject().put("refused", 600);
    record.withArray("tenants").addObject().put("refused", 300);
    var table = PointTable.render(Point.of("r1", summary(record, usage(), database())));
    assertTrue(table.contains("pushes      refused 900  failed 100"), table);
  }

  @Test
  void shadowModeIsNamedWithWhatItLetPassInThisRun() {
    var counters = new ServiceCounters();
    counters.add("proxy", 0, ServiceCounters.ENFORCING, 1);
    counters.add("proxy", 0, ServiceCounters.WOULD_BLOCK + "{limit=\"requests\"}", 500);
    assertFalse(tableWith(record(), counters).contains("shadow"));

    counters.add("proxy", 9_000, ServiceCounters.ENFORCING, 0);
    counters.add("proxy", 9_000, ServiceCounters.WOULD_BLOCK + "{limit=\"requests\"}", 570);
    counters.add("proxy", 9_000, ServiceCounters.WOULD_BLOCK + "{limit=\"queues\"}", 2);
    counters.add("proxy", 20_000, ServiceCounters.ENFORCING, 1);
    var table = tableWith(record(), counters);
    assertTrue(table.contains("shadow mode (--enforce 0): the proxy let 72 requests pass"), table);
    assertFalse(tableWith(record().put("target", "broker"), counters).contains("shadow"));
  }

  private static String tableWith(ObjectNode record, ServiceCounters counters) {
    var point = point(record, sampler(), usage(), database(), List.of());
    return PointTable.render(Point.of("r1", Summary.of(point, counters, List.of())));
  }

  @Test
  void aShareOfFewerThanThirtySamplesIsNotPrinted() {
    var summary = (ObjectNode) summary(record(), usage(), database());
    var wait = summary.putArray("topWaitEvents").addObject().put("event", "IO").put("share", 1);
    for (int samples : List.of(29, 30)) {
      wait.put("backends", samples);
      var table = PointTable.render(Point.of("r1", summary.put("capPeriods", samples)));
      assertEquals(samples == 30, table.contains("IO 100.0%"), table);
      assertEquals(samples == 30, table.contains("throttled"), table);
    }
  }

  @Test
  void refusalsByQuotaThatExplainTheShortfallAreTheLimit() {
    var record = record();
    record.put("deliveredInSteady", 40_000);
    record.putObject("steadyTotals").put("pushFailed", 40_000);
    record
        .putObject("errors")
        .put("push.429.rate_limited", 900)
        .put("push.timeout", 100)
        .put("pop.429.rate_limited", 1_000_000);
    assertEquals("quota", summary(record, usage(), database()).path("limitedBy").asString());
    record.putObject("errors").put("push.413.payload_too_large", 900);
    assertEquals("quota", summary(record, usage(), database()).path("limitedBy").asString());
    record.putObject("errors").put("push.429.rate_limited", 100).put("push.timeout", 900);
    assertEquals("unknown", summary(record, usage(), database()).path("limitedBy").asString());
  }

  @Test
  void aShortfallWhileTheBrokerWaitsForCommitsIsLimitedByThem() {
    var counters = new ServiceCounters();
    for (int second = 0; second <= 60; second++) {
      counters.add("broker", second * 1_000L, ServiceCounters.COMMIT_SECONDS, 0.8 * second);
    }
    var record = record().put("deliveredInSteady", 40_000).put("deliveredPerSec", 1_000);
    var summary =
        Summary.of(point(record, sampler(), usage(), database(), List.of()), counters, List.of());
    assertEquals("commits", summary.path("limitedBy").asString());
  }

  @Test
  void aPointWhoseConsumersGotNothingMissesItsRateAndNamesItsBacklog() {
    var record = record().put("deliveredInSteady", 0).put("deliveredPerSec", 0).put("backlog", 99);
    var table = PointTable.render(Point.of("r1", summary(record, usage(), database())));
    assertTrue(table.contains("RATE NOT HELD (achieved 0.0% of offered"), table);
    assertTrue(table.contains("undelivered, still queued 99"), table);
    assertTrue(table.contains("limited by  unknown"), table);

    var pushOnly = summary(record.put("pushOnly", true), usage(), database());
    assertTrue(pushOnly.path("rateHeld").booleanValue());
    assertEquals("nothing", pushOnly.path("limitedBy").asString());
  }

  @Test
  void anUnverifiedClosedLoopClaimsNeitherDeliveryNorARate() {
    var summary =
        summary(record().put("mode", "max").put("verdict", "UNVERIFIED"), usage(), database());
    assertTrue(summary.path("rateHeld").isNull());
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("delivery    not verified"), table);
    assertFalse(table.contains("missing"), table);
  }

  @Test
  void aClosedLoopOfAModeThatIsUsuallyPacedIsJudgedByNoRate() {
    var summary = summary(record().put("closedLoop", true), usage(), database());
    assertTrue(summary.path("rateHeld").isNull());
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("no fixed rate (closed loop)"), table);
  }

  @Test
  void aHeldRateIsCloseToTheCapAndNotLimitedByIt() {
    var summary = ((ObjectNode) summary(record(), usage(), database())).put("limitedBy", "cpu-cap");
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("close to    cpu-cap"), table);
  }

  @Test
  void theBriefTableMentionsAColdCellInOneLineAndKeepsOtherDoubts() {
    var summary = (ObjectNode) summary(record(), usage(), database());
    assertFalse(PointTable.renderBriefly(Point.of("r1", summary)).contains("note"));
    summary.put("compilerCores", 0.3).withObjectProperty("restarts").put("broker", 1);
    var table = PointTable.renderBriefly(Point.of("r1", summary));
    assertTrue(table.contains("these figures are of a cold cell"), table);
    assertTrue(table.contains("note        process restarted"), table);
    assertFalse(table.contains("DOUBTFUL") || table.contains("limited by"), table);
  }

  @Test
  void theBriefTableNeedsNoKnowledgeOfTheBenchmarkTools() {
    var table = PointTable.renderBriefly(Point.of("r1", summary(record(), usage(), database())));
    assertTrue(table.startsWith("load test   r1  PASS"), table);
    assertTrue(table.contains("pg and statepg are PostgreSQL"), table);
  }

  @Test
  void aPointThatDeliversLateWithCpuToSpareHasAnUnknownLimit() {
    assertTrue(summary(record(), usage(), database()).path("rateHeld").booleanValue());
    var late = record();
    late.putObject("latencyMs").put("p99", 1_500);

    var summary = summary(late, usage(), database());

    assertFalse(summary.path("rateHeld").booleanValue());
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("limited by  unknown, at 50.0% of the CPU cap"), table);
  }

  @Test
  void trafficThatIsNotTheLoadersIsADoubt() {
    assertEquals("[]", doubtsAtPushes(record(), 2_100));
    assertEquals("[\"other-traffic\"]", doubtsAtPushes(record(), 2_300));
    assertEquals("[]", doubtsAtPushes(record().put("mode", "cm"), 2_300));
    // The proxy serves requests although the load bypasses it.
    assertEquals("[\"other-traffic\"]", doubtsAtPushes(record().put("target", "broker"), 2_000));
  }

  private static String doubtsAtPushes(ObjectNode record, double perSec) {
    var counters = new ServiceCounters();
    for (int second = 0; second <= 60; second++) {
      counters.add("proxy", second * 1_000L, ServiceCounters.PROXY_REQUESTS, 3_000.0 * second);
      counters.add("broker", second * 1_000L, ServiceCounters.PUSHED_MESSAGES, perSec * second);
    }
    var point = point(record, sampler(), usage(), database(), List.of());
    return Summary.of(point, counters, List.of()).path("doubts").toString();
  }

  @Test
  void aPointThatWasForcedOnABusyMachineSaysSo() {
    var sampler = sampler();
    sampler.putObject("neighbours").put("quiet", false).put("text", "others use 0.75");
    var point = point(record(), sampler, usage(), database(), List.of());
    var summary = Summary.of(point, new ServiceCounters(), List.of());
    assertEquals("others use 0.75", summary.path("neighbours").path("text").asString());
    var table = PointTable.render(Point.of("r1", summary));
    assertTrue(table.contains("DOUBTFUL: busy machine; others use 0.75"), table);
  }

  @Test
  void aBusyMachineIsMentionedOnce() {
    var summary = (ObjectNode) summary(record(), usage(), database());
    var neighbours = summary.putObject("neighbours").put("quiet", true).put("limitCpus", 0.2);
    var quiet = PointTable.render(Point.of("r1", summary)).lines().toList();
    summary.put("othersCores", 1.5);
    for (boolean wasQuietBefore : List.of(true, false)) {
      neighbours.put("quiet", wasQuietBefore);
      var busy = PointTable.render(Point.of("r1", summary)).lines().toList();
      assertEquals(quiet.getFirst(), busy.getFirst());
      assertEquals(
          "DOUBTFUL: busy machine; other programs used 1.50 cores during the run",
          busy.get(1).strip());
      assertEquals(quiet.size() + 1, busy.size());
    }
  }

  @Test
  void theTableSaysWhatAPersonMustKnow() {
    var table = PointTable.render(Point.of("r1", summary(record(), usage(), database())));
    assertTrue(table.contains("r1  PASS  through proxy  rate held (achieved 99.9% of"), table);
    var shedding = (ObjectNode) summary(record(), usage(), database());
    shedding.put("steadySeconds", 10);
    shedding.putObject("steadyTotals").put("shed", 5_600);
    var headline = PointTable.render(Point.of("r1", shedding)).lines().findFirst().orElseThrow();
    assertTrue(headline.contains("PASS  through proxy  RATE NOT HELD"), headline);
    assertTrue(headline.contains("shed 28.0%"), headline);
    assertTrue(table.contains("offered 2000.0/s  pushed 1999.5/s  delivered 2000.0/s"), table);
    assertTrue(table.contains("0.50 cores of 1.00  throttled 10.0% of periods"), table);
    assertTrue(table.contains("broker 100  proxy 60  state 1  pg 88  statepg 1  cell 250"), table);
    assertTrue(table.contains("p50 4.1  p90 ?  p99 20.5"), table);
    assertTrue(table.contains("WAL syncs   500 µs each  0.110/msg"), table);
    assertTrue(
        table.contains("loader 0.30  sampler 0.01  others 0.08; in it: sampling 0.003)"), table);
    assertFalse(table.contains("note"), table);
  }
}
