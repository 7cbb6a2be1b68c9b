package dev.queencell.measure;

import static dev.queencell.measure.summary.Recorded.EPOCH_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.page.Page;
import dev.queencell.measure.series.CompareCommand;
import dev.queencell.measure.series.Measured;
import dev.queencell.measure.series.Script;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a paired benchmark comparison with known results, from a run's record and CPU samples to
 * the report.
 */
class PairedComparisonTest {
  private static final String ORDER = "abbabaab";
  private static final String SENTENCE =
      "At 100 messages/s, the proxy adds 500 ± 0 µs of CPU per message (25% of the cell’s CPU) and"
          + " 1.00 ± 0.00 ms of median latency; no difference found in p99 latency (−1.8 to +1.8 ms);"
          + " too few rounds to compare commits per message or WAL per message (95% confidence,"
          + " 4 rounds).";

  private final StringWriter out = new StringWriter();
  @TempDir private Path folder;
  private int missedSlice = -1;

  @Test
  void itEndsInOneSentenceAndSamplesAcrossASlicesEdgeDoNotCount() throws IOException {
    measure("PASS", "proxy");
    assertEquals(0, run("compare show"));
    assertEquals(SENTENCE, out.toString().lines().toList().getLast(), out::toString);
    var result = JsonFile.read(folder.resolve("compare.json")).at("/results/0");
    assertEquals(500, result.at("/metrics/cellCpuMicrosPerMessage/estimate/difference").asInt());
  }

  @Test
  void theReportBeginsWithTheSentenceAndTheChart() throws IOException {
    measure("PASS", "proxy");
    run("compare show");
    var page = new Page("title", Instant.EPOCH, Measured.read(List.of(folder)));
    var html = page.html();
    int chart = html.indexOf("data-figure=\"compare-1\"");
    assertTrue(html.contains(SENTENCE) && html.indexOf(SENTENCE) < chart);
    assertEquals(html.indexOf("data-figure="), chart);
    assertEquals("x against y — PASS: every message accounted for", page.headline());
    for (var pane : page.figures().getFirst().panes()) {
      var colours = pane.series().stream().map(one -> one.name() + "=" + one.colour());
      assertEquals(List.of("x=proxy", "y=broker"), colours.toList());
    }
    var markdown = page.markdown();
    assertTrue(markdown.contains("**At 100 messages/s"), markdown);
    assertTrue(markdown.contains("| 2,000 µs | 1,500 µs | +500 ± 0 µs |"), markdown);
  }

  @Test
  void theReportSaysAtItsTopThatAScratchCellWasMeasured() throws IOException {
    measure("PASS", "proxy");
    for (boolean isScratch : List.of(false, true)) {
      Files.writeString(
          folder.resolve("paired-100.shape.txt"), "# machine\nscratch cell: " + isScratch + "\n");
      var page = new Page("title", Instant.EPOCH, Measured.read(List.of(folder)));
      for (var text : List.of(page.html(), page.markdown())) {
        var top = text.substring(0, text.indexOf("PASS: every message"));
        assertEquals(isScratch, top.contains("Measured on a scratch cell"));
      }
    }
  }

  @Test
  void whatMixesBothSidesIsFoldedAway() throws IOException {
    measure("PASS", "proxy");
    run("compare show");
    var intervals = Recorded.folder().resolve("px-3000-interval.csv");
    Files.copy(intervals, folder.resolve("paired-100-interval.csv"));
    var html = new Page("title", Instant.EPOCH, Measured.read(List.of(folder))).html();
    int fold = html.indexOf("<details id=\"both-sides\">");
    var folded = html.substring(fold, html.indexOf("</details>", fold));
    assertTrue(folded.contains("id=\"points\"") && folded.contains("\"p1-throughput\""));
    assertTrue(html.substring(0, fold).contains("data-figure=\"percentiles\""));
  }

  @Test
  void theChartOfPercentilesHasACurveForEachSide() throws IOException {
    measure("PASS", "proxy");
    run("compare show");
    var page = new Page("title", Instant.EPOCH, Measured.read(List.of(folder)));
    var chart = page.figures().stream().filter(one -> one.id().equals("percentiles")).findFirst();
    var curves =
        chart.orElseThrow().panes().getFirst().series().stream()
            .map(one -> one.name() + "=" + one.colour() + " " + one.dots().getFirst().y());
    assertEquals(List.of("x=proxy 2.0", "y=broker 1.0"), curves.toList());
  }

  @Test
  void sidesOnTheSameTargetAreCalledByTheirNames() throws IOException {
    measure("PASS", "broker");
    run("compare show");
    assertTrue(out.toString().contains("compared with y, x adds 500"), out::toString);
  }

  @Test
  void aRunThatLostAMessageHasNoResult() throws IOException {
    measure("FAIL", "proxy");
    assertEquals(3, run("compare show"));
    assertTrue(out.toString().contains("Left out 4 of 4 rounds: a verdict"), out::toString);
    assertFalse(out.toString().contains("adds"), out::toString);
  }

  @Test
  void aRoundWithASliceThatMissedItsRateIsLeftOutOfTheTerminalAndThePageAlike() throws IOException {
    missedSlice = 3;
    measure("PASS", "proxy");
    run("compare show");
    var html = new Page("title", Instant.EPOCH, Measured.read(List.of(folder))).html();
    var sentence =
        SENTENCE
            .replace("4 rounds", "3 rounds, 1 more left out")
            .replace("−1.8 to +1.8", "−3.2 to +2.6");
    for (var text : List.of(out.toString(), html)) {
      assertTrue(text.contains(sentence) && text.contains("1 of 4 rounds: the rate was not held"));
    }
  }

  /** Slices of 4 s from 1.5 s on, so that every fourth sample mixes both sides. */
  private void measure(String verdict, String targetA) throws IOException {
    run(
        "compare begin --paired --a-name x --b-name y --rates 100 --rounds 4 --seconds 4"
            + " --drain 1 --warmup 0");
    assertEquals("paired 100 paired-100\n", new Script(new CompareCommand(), folder).next());
    var record = Json.object().put("runId", "paired-100").put("verdict", verdict);
    record.put("config", "mode=cloud rate=100");
    record.put("steadyStartEpochMs", EPOCH_MS + 1_500).put("steadySeconds", 32);
    for (int i = 0; i < ORDER.length(); i++) {
      boolean isA = ORDER.charAt(i) == 'a';
      var slice = record.withArray("slices").addObject().put("side", isA ? "a" : "b");
      slice.put("target", isA ? targetA : "broker").put("deliveredPerSec", 100);
      slice.put("startEpochMs", EPOCH_MS + 1_500 + 4_000L * i).put("seconds", 4);
      slice.put("rateHeld", i != missedSlice);
      slice.putObject("latencyMs").put("p50", isA ? 5 : 4).put("p99", 20 + i);
    }
    var histograms = record.putObject("histograms").put("end-to-end", histogramOf(1_500));
    histograms.put("end-to-end-a", histogramOf(2_000)).put("end-to-end-b", histogramOf(1_000));
    JsonFile.write(folder.resolve("paired-100.json"), record);
    var header = Files.readAllLines(Recorded.folder().resolve("px-3000.cpu.csv")).getFirst();
    var csv = new StringBuilder(header + "\n");
    for (long ms = 1_000; ms <= 34_000; ms += 1_000) {
      long micros = halfSecondMicros(ms - 1_000) + halfSecondMicros(ms - 500);
      csv.append("%d,%d,1000,slice,cgroup2,%d,,,,,,,,,,,,\n".formatted(ms, EPOCH_MS + ms, micros));
    }
    Files.writeString(folder.resolve("paired-100.cpu.csv"), csv);
    assertEquals(0, run("summary --run-id paired-100"));
  }

  private static String histogramOf(long micros) {
    var histogram = new Histogram(3);
    histogram.recordValueWithCount(micros, 100);
    var bytes = ByteBuffer.allocate(histogram.getNeededByteBufferCapacity());
    int length = histogram.encodeIntoCompressedByteBuffer(bytes);
    return Base64.getEncoder().encodeToString(Arrays.copyOf(bytes.array(), length));
  }

  private static long halfSecondMicros(long fromMs) {
    int slice = Math.clamp((fromMs - 1_500) / 4_000, 0, ORDER.length() - 1);
    return ORDER.charAt(slice) == 'a' ? 100_000 : 75_000;
  }

  private int run(String line) {
    out.getBuffer().setLength(0);
    var args = (line + " --out " + folder).split(" ", -1);
    return MeasureMain.commandLine(args).setOut(new PrintWriter(out, true)).execute(args);
  }
}
