package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.page.Page;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import tools.jackson.databind.node.ObjectNode;

class CapacityCommandTest {
  private static final long MIB = 1024 * 1024;
  private static final String PLANS =
      """
      {"plans":[{"code":"free","max_req_per_sec":5,"max_msgs_per_sec":20,
                 "max_retention_seconds":604800,"default_retention_seconds":86400,
                 "max_retained_bytes":1073741824},
                {"code":"old","max_req_per_sec":5,"max_retention_seconds":604800,
                 "max_retained_bytes":1073741824},
                {"code":"bench","max_req_per_sec":null,"max_msgs_per_sec":null}]}
      """;

  @TempDir private Path folder;
  private List<String> disk = List.of("--disk=500");
  private Instant now = Instant.EPOCH;

  @Test
  void theLadderEndsInOneSentenceAndWhatATenantCosts() throws IOException {
    begin(
        "--plan=free", "--tenants=1001,4000", "--refine=1", "--price=6", "--mix=idle=90,active=10");
    measure("cost-alone", point(0.02, 500, 10));
    measure("cost-idle", point(0.03, 510, 11));
    measure("proxy-1001", point(0.1, 520, 12));
    assertEquals(
        "4000 -target proxy -tenants 4000 -active-tenants 400 -busy-tenants 0 -per-tenant-rate 1"
            + " -busy-rate 1.66 proxy-4000\n",
        script().next());
    measure("proxy-4000", Points.late(400, 900));
    measure("proxy-2000", point(0.24, 540, 16));
    assertEquals("", script().next());

    var shown = run("show").replaceAll(" +", " ");
    var answer =
        "2,000 tenants of the plan free fit for a year through the proxy, 200 of them sending, at a p99 of 20"
            + " ms, limited by the CPU cap (at 4,000: p99 900 ms).";
    assertTrue(shown.contains(answer), shown);
    assertTrue(shown.contains("the cell itself 20 500 MiB 0 B 3.3 GiB 0.5"), shown);
    assertTrue(shown.contains("an idle tenant 0.01 10 KiB 510 KiB 1 MiB 0.00025"), shown);
    assertTrue(shown.contains("an active tenant 1 110 KiB 170 MiB 220 MiB 0.025"), shown);
    assertTrue(shown.contains("With 2,000 tenants the cell needs 48 GiB of disk"), shown);
    assertTrue(shown.contains("the proxy's connections, at about 5,000 tenants"), shown);
    assertTrue(shown.contains("--capacity 1600"), shown);
    var html = new Page("t", Instant.EPOCH, Measured.read(List.of(folder))).html();
    assertTrue(html.indexOf(answer) > 0 && html.indexOf(answer) < html.indexOf("<h1"));
    assertTrue(html.contains("data-figure=\"capacity-1\""));
  }

  @Test
  void aDiskThatFillsWithinAYearGivesTheForecastAndAllAdvice() throws IOException {
    disk = List.of("--disk=25");
    var shown = climb("free", Points.late(400, 900));
    assertTrue(
        shown.contains(
            "967 tenants of the plan free fit for a year through the proxy, 97 of them sending, at"
                + " a p99 of at most 20 ms, limited by the disk (25 GiB)."),
        shown);
    assertTrue(shown.contains("With 967 tenants the cell needs 25 GiB"), shown);
    assertTrue(shown.contains("An average tenant costs 0.0062"), shown);
    assertTrue(shown.contains("--capacity 773"), shown);
    assertFalse(shown.substring(shown.indexOf("967 tenants")).contains("2,000"), shown);
    var answer = JsonFile.read(folder.resolve("capacity.json")).at("/answers/0");
    assertEquals(967, answer.get("tenants").intValue());
    assertEquals("the disk", answer.get("limitedBy").stringValue());
  }

  @Test
  void aPlanWithoutADefaultRetentionFillsItsQuotaAndAnUnknownDiskIsAskedFor() throws IOException {
    disk = List.of();
    var ended = Points.late(400, 900);
    ended.putObject("restarts").put("broker", 1).putNull("pg");
    var shown = climb("old", ended);
    assertTrue(
        shown.contains("by the memory (at 4,000: p99 900 ms), given a disk of 210 GiB."), shown);
    assertTrue(shown.contains("fills its storage quota in 5.9 days"), shown);
  }

  /** A ladder on which 2,000 tenants pass and 4,000 fail; returns what it shows. */
  private String climb(String plan, ObjectNode failing) throws IOException {
    begin(
        "--plan=" + plan,
        "--tenants=1001,2000,4000",
        "--refine=0",
        "--price=6",
        "--mix=idle=90,active=10");
    measure("cost-alone", point(0.02, 500, 10));
    measure("cost-idle", point(0.03, 510, 11));
    measure("proxy-1001", point(0.1, 520, 12));
    measure("proxy-2000", point(0.24, 540, 16));
    measure("proxy-4000", failing);
    return run("show").replaceAll(" +", " ");
  }

  @Test
  void aStepFailsByRefusalsByShedMessagesAndByItsWorstTenants() throws IOException {
    begin("--plan=free", "--tenants=80");
    measure("cost-alone", Points.passing(1));
    measure("cost-idle", Points.passing(1));
    assertFails("proxy-80", point -> point.put("refusedRequests", 3), "3 requests refused");
    assertFails("proxy-40", point -> point.put("shed", 7), "7 messages shed");
    assertFails(
        "proxy-20",
        point -> point.putObject("tenantP99Ms").put("p99", 251),
        "the worst tenants' p99 251 ms");
    assertFails("proxy-10", point -> point.put("failedRequests", 1), "1 requests failed");
    assertEquals("", script().next());
    assertTrue(run("show").contains("No step passed through the proxy"));
  }

  @Test
  void aPlanWithoutARateNeedsOneAndAnUnknownPlanIsNamed() throws IOException {
    assertTrue(begin("--plan=bench").contains("give --tenant-rate"));
    Files.delete(folder.resolve("capacity.json"));
    assertTrue(begin("--plan=gold").contains("the cell has free, old, bench"));
  }

  @Test
  void aQuickSearchRepeatsItsLimitAndStatesItsPrecision() throws IOException {
    beginQuick();
    quickSteps(
        "1000 passes", "2000 fails", "1400 fails", "1200 fails", "1100 passes", "1200_2 fails");
    assertEquals("", script().next());
    var shown = run("show");
    assertTrue(
        shown.contains("1,100 tenants of the plan free fit through the proxy with TLS,"), shown);
    assertTrue(shown.contains("1,100 fit, 1,200 don't (failed twice): within 10%."), shown);
    assertFalse(shown.contains("ended early"), shown);
    var html = new Page("t", Instant.EPOCH, Measured.read(List.of(folder))).html();
    assertTrue(html.contains("within 10%"));
  }

  @Test
  void aQuickSearchContinuesAboveAFailureThatDoesNotRepeatAndAvoidsItsQueues() throws IOException {
    beginQuick();
    assertTrue(script().next().endsWith(" -queue orders-0 proxy-1000\n"));
    quickSteps(
        "1000 fails", "500 passes", "710 passes", "840 passes", "920 passes", "1000_2 passes");
    assertTrue(script().next().endsWith(" -queue orders-1 proxy-2000\n"));
    assertTrue(run("show").contains("1,000 fit, and no higher step failed"));
  }

  @Test
  void aQuickSearchBeginsNoStepThatItsDeadlineWouldCut() throws IOException {
    beginQuick();
    quickSteps("1000 passes", "2000 fails");
    now = Instant.ofEpochSecond(775);
    assertTrue(script().next().endsWith(" proxy-1400\n"));
    now = now.plusSeconds(1);
    assertEquals("", script().next());
    var shown = run("show");
    assertTrue(shown.contains("2,000 don't (failed once): within 100%"), shown);
    assertTrue(shown.contains("ended early"), shown);
  }

  private void beginQuick() throws IOException {
    begin("--plan=free", "--quick", "--refine=10", "--mix=active=100");
    run("setting", "--plans=" + folder.resolve("plans.txt"), "--deadline=800");
  }

  private void quickSteps(String... steps) throws IOException {
    for (var step : steps) {
      var summary = step.endsWith("passes") ? Points.passing(10) : Points.late(400, 900);
      measure("proxy-" + step.substring(0, step.indexOf(' ')), summary.put("tls", "Conscrypt"));
    }
  }

  @Test
  void aMixSharesOutEveryTenant() {
    assertEquals(new Mix.Counts(0, 900, 90, 10), Mix.parse(Mix.DEFAULT).of(1000));
    assertEquals(
        new Mix.Counts(17_500, 0, 2500, 0), Mix.parse("silent=87.5,active=12.5").of(20_000));
    assertEquals(new Mix.Counts(0, 1, 1, 0), Mix.parse(Mix.DEFAULT).of(2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"idle=100", "active=50", "busy=100", "active=50,active=50", "active"})
  void aMixThatSendsNothingOrDoesNotAddUpIsRefused(String mix) {
    assertThrows(IllegalArgumentException.class, () -> Mix.parse(mix));
  }

  private void assertFails(String runId, Consumer<ObjectNode> spoil, String failure)
      throws IOException {
    var summary = Points.passing(10);
    spoil.accept(summary);
    var said = measure(runId, summary);
    assertTrue(said.endsWith(failure + "\n"), said);
  }

  private static ObjectNode point(double cores, long memoryMib, long diskMib) {
    return Points.passing(10)
        .put("cellCores", cores)
        .put("memoryBytes", memoryMib * MIB)
        .put("databaseBytesMax", diskMib * MIB);
  }

  /** Plays the script's part for the point that must come next. */
  private String measure(String runId, ObjectNode summary) throws IOException {
    var next = script().next();
    assertTrue(next.endsWith(" " + runId + "\n"), next);
    return script().measure(summary);
  }

  private Script script() {
    return new Script(new CapacityCommand(() -> now), folder);
  }

  private String begin(String... options) throws IOException {
    var all =
        new ArrayList<>(List.of("--targets=proxy", "--seconds=10", "--drain=5", "--warmup=0"));
    all.addAll(List.of(options));
    assertEquals("", run("begin", all.toArray(String[]::new)));
    var plans = Files.writeString(folder.resolve("plans.txt"), PLANS);
    var bounds =
        new ArrayList<>(List.of("--plans=" + plans, "--connections-max=5500", "--cell-mem=2"));
    bounds.addAll(disk);
    return run("setting", bounds.toArray(String[]::new));
  }

  private String run(String command, String... options) {
    var said = new StringWriter();
    var all = new ArrayList<>(List.of(command, "--out=" + folder));
    all.addAll(List.of(options));
    var writer = new PrintWriter(said, true);
    new CommandLine(new CapacityCommand(() -> now))
        .setOut(writer)
        .setErr(writer)
        .execute(all.toArray(String[]::new));
    return said.toString();
  }
}
