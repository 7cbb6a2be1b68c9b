package dev.queencell.measure.series;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests the command {@code compare} as its script calls it. */
class SeriesCommandsTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path folder;

  @Test
  void aComparisonGoesABABOverItsRates() throws IOException {
    beginComparison("--rates=1000,500");
    assertEquals(
        List.of(
            "a 500 proxy-500-1",
            "b 500 broker-500-1",
            "a 1000 proxy-1000-1",
            "b 1000 broker-1000-1",
            "a 500 proxy-500-2",
            "b 500 broker-500-2",
            "a 1000 proxy-1000-2",
            "b 1000 broker-1000-2"),
        measureAll(new CompareCommand()));
    assertEquals(0, run(new CompareCommand(), "show"));
    var document = Json.mapper().readTree(Files.readString(folder.resolve("compare.json")));
    assertEquals("comparison", document.path("kind").asString());
    var result = document.path("results").path(0);
    assertEquals(500, result.path("ratePerSec").asInt());
    assertEquals(2, result.path("rounds").asInt());
    assertEquals("broker-500-2", result.path("points").path(1).path("b").asString());
    assertEquals(
        1000,
        result.path("metrics").path("cellCpuMicrosPerMessage").path("estimate").path("a").asInt());
    assertTrue(
        Files.readAllLines(folder.resolve("compare.csv"))
            .contains("500,cellCpuMicrosPerMessage,1000,1000,0,0,2"));
  }

  @Test
  void aComparisonIsResumedWithTheSameOptionsOnly() {
    assertEquals(0, beginComparison("--rates=500"));
    assertEquals(2, beginComparison("--rates=500"));
    assertEquals(0, beginComparison("--rates=500", "--resume"));
    assertEquals(2, beginComparison("--rates=600", "--resume"));
    assertTrue(
        err.toString()
            .contains("can't be resumed with other options: its rates is [500.0], not [600.0]"),
        err::toString);
  }

  @Test
  void aComparisonOfWhichNothingCountsSaysSoByItsStatus() {
    beginComparison("--rates=500");
    out.getBuffer().setLength(0);
    assertEquals(3, run(new CompareCommand(), "show"));
    assertEquals(
        "500/s, 0 of 2 rounds, mean ± 95% confidence\n\nAt 500 messages/s, no round counts for proxy against broker.\n",
        out.toString());
  }

  /** Asks for one point after the other and leaves each of them. */
  private List<String> measureAll(SeriesCommand<?> command) throws IOException {
    var asked = new ArrayList<String>();
    while (true) {
      var line = new Script(command, folder).next().strip();
      if (line.isEmpty()) {
        return asked;
      }
      asked.add(line);
      Points.write(folder, line.substring(line.lastIndexOf(' ') + 1), Points.passing(500));
    }
  }

  private int beginComparison(String... more) {
    return run(
        new CompareCommand(),
        "begin",
        concat(
            more,
            "--a-name=proxy",
            "--b-name=broker",
            "--a=-mode",
            "--a=cloud",
            "--rounds=2",
            "--seconds=45",
            "--drain=45",
            "--warmup=0"));
  }

  private static String[] concat(String[] more, String... words) {
    var all = new ArrayList<>(List.of(words));
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  private int run(Object command, String subcommand, String... more) {
    return new CommandLine(command)
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(concat(more, subcommand, "--out=" + folder));
  }
}
