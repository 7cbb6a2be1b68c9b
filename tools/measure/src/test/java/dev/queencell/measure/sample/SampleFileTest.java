package dev.queencell.measure.sample;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.file.CsvRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SampleFileTest {
  @TempDir private Path folder;

  @Test
  void whatWasWrittenIsReadBackWithUnknownNumbersAbsent() throws IOException {
    var cells =
        Map.of("unit", "broker", "source", "cgroup2", "cpuMicros", 250_000L, "memoryBytes", 7L);
    try (var out = SampleFile.USAGE.create(folder, "r1")) {
      out.row(new Clock.Instant(2_000, 9_000).line(new Clock.Instant(1_000, 0), cells));
    }
    var lines = SampleFile.USAGE.read(folder, "r1");
    assertEquals(1, lines.size());
    var line = lines.getFirst();
    assertEquals(
        new Sample(
            2_000, 9_000, 1_000, Map.of("unit", "broker", "source", "cgroup2"), line.values()),
        line);
    for (var column : SampleFile.USAGE.numbers()) {
      assertEquals(
          cells.containsKey(column) ? cells.get(column) : Sample.UNKNOWN, line.value(column));
    }
  }

  @Test
  void aLineThatACrashCutShortIsLeftOut() throws IOException {
    try (var out = SampleFile.WAITS.create(folder, "r1")) {
      out.row(
          new Clock.Instant(1_000, 1).line(null, Map.of("waitEvent", "WalSync", "backends", 2)));
    }
    Files.writeString(
        folder.resolve("r1.waits.csv"),
        Files.readString(folder.resolve("r1.waits.csv")) + "2000,2,0,queencell,cli");
    var lines = SampleFile.WAITS.read(folder, "r1");
    assertEquals(1, lines.size());
    assertEquals("WalSync", lines.getFirst().label("waitEvent"));
    assertEquals(2, lines.getFirst().value("backends"));
  }

  @Test
  void aFileOfALaterVersionWithMoreColumnsCanBeRead() throws IOException {
    var sample = database("spanMs,new,epochMs,monotonicMs,commits\n1000,x,5,4,77\n").getFirst();
    assertEquals(77, sample.value("commits"));
    assertEquals(4, sample.monotonicMs());
    assertEquals(Sample.UNKNOWN, sample.value("walBytes"));
  }

  @Test
  void quotesCommasAndLineBreaksInACellDoNotBreakItsLine() throws IOException {
    var file = folder.resolve("x.csv");
    try (var out = new CsvFile.Writer(file, List.of("a", "b"))) {
      out.row(Map.of("a", "say \"hi\", you", "b", "one\ntwo"));
    }
    assertEquals(
        List.of(List.of("say \"hi\", you", "one two")),
        CsvRows.of(file, "a").stream().map(row -> row.cells().toList()).toList());
  }

  @Test
  void aRowAlwaysHasTheWidthOfItsHeader() throws IOException {
    try (var out = new CsvFile.Writer(folder.resolve("x.csv"), List.of("a", "b"))) {
      out.row(Map.of("a", 1));
    }
    assertEquals("a,b\n1,\n", Files.readString(folder.resolve("x.csv")));
  }

  @Test
  void whatASpreadsheetSavedIsReadAsItWasMeant() throws IOException {
    // It leaves empty cells at the end of a line out.
    var samples =
        database(
            "\uFEFFmonotonicMs,\"epochMs\",spanMs,commits,deadTuples\r\n4,5,1000\r\n5,6,1000,77,3\r\n");
    assertEquals(2, samples.size());
    assertEquals(Sample.UNKNOWN, samples.getFirst().value("commits"));
    assertEquals(77, samples.getLast().value("commits"));
  }

  @Test
  void aFileWithAnotherSeparatorIsRefusedWithTheCause() {
    var refusal =
        assertThrows(IllegalArgumentException.class, () -> database("monotonicMs;epochMs\n1;2\n"));
    assertEquals(
        "r1.pg.csv has no column monotonicMs; it takes a header, and commas between the columns",
        refusal.getMessage());
  }

  @Test
  void aNumberThatASpreadsheetSpoiltIsNamedWithItsFileAndLine() {
    var refusal =
        assertThrows(
            IllegalArgumentException.class,
            () -> database("monotonicMs,epochMs,spanMs\n1,2,3\n4,1.79812E+12,1000\n"));
    assertEquals(
        "r1.pg.csv line 3: epochMs is '1.79812E+12'; it takes a whole number",
        refusal.getMessage());
  }

  private List<Sample> database(String text) throws IOException {
    Files.writeString(folder.resolve("r1.pg.csv"), text);
    return SampleFile.DATABASE.read(folder, "r1");
  }
}
