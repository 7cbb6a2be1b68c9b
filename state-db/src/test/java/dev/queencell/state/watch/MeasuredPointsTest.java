package dev.queencell.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.platform.HttpProblem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MeasuredPointsTest {
  @TempDir Path home;
  private MeasuredPoints points;
  private long writtenMs;

  @BeforeEach
  void open() {
    points = new MeasuredPoints(home.resolve("points"));
  }

  @Test
  void foldersAndPointsAreListedNewestFirst() throws IOException {
    assertEquals(List.of(), points.list().folders());
    write("points/old/a.summary.json", "{\"verdict\":\"PASS\"}");
    write("points/old/cut.summary.json", "{\"verdict\":");
    write("points/top.summary.json", "{}");
    write("points/new/rate-500.summary.json", "{}");
    write("points/new/ladder.json", "{\"ceiling\":{\"ratePerSec\":500}}");

    var folders = points.list().folders();
    assertEquals(
        List.of("new ladder 1", ". points 1", "old points 2"),
        folders.stream().map(one -> one.name() + " " + one.kind() + " " + one.points()).toList());
    assertEquals(500, folders.getFirst().ceiling().get("ratePerSec").asInt());
    assertEquals(
        List.of("cut null", "a {\"verdict\":\"PASS\"}"),
        points.points("old").stream().map(one -> one.runId() + " " + one.summary()).toList());
  }

  @Test
  void neitherANameNorALinkLeadsOutOfTheFolder() throws IOException {
    var outside = write("other/report.html", "{\"a\":1}");
    write("report.html", "outside");
    write("other/a.summary.json", "{}");
    write("points/inside/report.html", "inside");
    Files.createSymbolicLink(home.resolve("points/linked"), outside.getParent());
    Files.createSymbolicLink(home.resolve("points/report.html"), outside);
    Files.createSymbolicLink(home.resolve("points/a.summary.json"), outside);

    assertEquals("inside", new String(points.report("inside"), StandardCharsets.UTF_8));
    for (var name :
        List.of("..", "../other", outside.getParent().toString(), "linked", ".", "", "\0")) {
      assertEquals(404, assertThrows(HttpProblem.class, () -> points.report(name)).status(), name);
    }
    assertEquals(List.of(), points.list().folders());
  }

  @Test
  void aReportThatTheProxyCannotCarryIsRefused() throws IOException {
    write("points/report.html", "x".repeat(4 * 1024 * 1024 + 1));
    assertEquals(413, assertThrows(HttpProblem.class, () -> points.report(".")).status());
  }

  private Path write(String name, String text) throws IOException {
    var file = home.resolve(name);
    Files.createDirectories(file.getParent());
    writtenMs += 1000;
    return Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(writtenMs));
  }
}
