package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.page.Page;
import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.summary.PointTable;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import tools.jackson.databind.node.ObjectNode;

class DoubtsTest {
  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          busy-machine     | busy machine         | {"othersCores": 0.9, "neighbours": {"limitCpus": 0.2}}
          busy-machine     | busy machine         | {"neighbours": {"quiet": false}}
          other-caps       | tuned for other caps | {"tunedForOtherCaps": "--cell-cpus 1 --cell-mem 2"}
          loader-saturated | loader saturated     | {"loaderSaturated": true}
          restarts         | process restarted    | {"restarts": {"broker": 1}}
          samples-missing  | samples missing      | {"sampleCoverage": 0.5}
          """)
  void aDoubtReachesThePointTheComparisonAndTheHeadline(String key, String title, String fields)
      throws IOException {
    var doubtful = Points.passing(500).setAll((ObjectNode) Json.mapper().readTree(fields));
    Points.write(folder, "a-500-1", doubtful);
    Points.write(folder, "b-500-1", Points.passing(500));
    var compare = new CompareCommand();
    var out = new StringWriter();
    new CommandLine(compare).setOut(new PrintWriter(out));
    compare.begin(folder, "a", "b", null, null, List.of(500.0), 1, 10, 0, 0, false, false);
    compare.show(folder);

    assertTrue(PointTable.line(Point.of("a", doubtful)).endsWith("DOUBTFUL: " + title));
    var warning = "DOUBTFUL: " + title + " (1 of 2 points)";
    var lines = out.toString().lines().toList();
    assertTrue(lines.getFirst().endsWith(warning), out::toString);
    assertEquals(warning, lines.getLast());
    assertEquals(
        "{\"%s\":[\"a-500-1\"]}".formatted(key),
        JsonFile.read(folder.resolve("compare.json")).path("doubts").toString());
    var page = new Page("title", Instant.EPOCH, Measured.read(List.of(folder)));
    assertTrue(page.headline().endsWith(warning), page::headline);
    var html = page.html();
    assertTrue(html.contains("verdict open") && html.contains(warning + "."));
  }

  @Test
  void aPointWithoutDeliveriesIsDoubtful() {
    assertEquals(List.of(Doubt.NO_DELIVERIES), Doubt.of(Point.of("a", Points.falling(500, 0))));
  }

  @Test
  void anIdleCellAndACellAtItsCapRaiseNoDoubt() {
    var idle = Points.passing(0.001).put("deliveredPerSec", 0);
    var atItsCap = Points.falling(500, 0.5).put("loaderSaturated", true);
    assertEquals("", Doubt.warning("; ", List.of(Point.of("a", idle), Point.of("b", atItsCap))));
  }
}
