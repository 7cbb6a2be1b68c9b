package dev.queencell.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests that {@code llms.txt} and the joined pages cover the folder of the developers' pages. */
class ManualTest {
  private static final Pattern ENTRY =
      Pattern.compile("(?m)^- \\[[^#\\]]+]\\(/console/docs/(.+\\.md)\\): \\w");

  private static List<Path> files() throws IOException {
    try (var files = Files.list(Path.of("../../docs/developers"))) {
      return files.filter(file -> file.toString().endsWith(".md")).sorted().toList();
    }
  }

  @Test
  void theIndexListsEveryPageOnceWithItsPurpose() throws IOException {
    var listed = ENTRY.matcher(Manual.index()).results().map(entry -> entry.group(1)).toList();

    assertEquals("README.md", listed.getFirst());
    assertEquals(
        files().stream().map(file -> file.getFileName().toString()).toList(),
        listed.stream().sorted().toList(),
        "the section Pages of the tutorial must link every page once");
  }

  @Test
  void theJoinedTextHasEveryPageWholeWithLinksThatWorkFromItsPath() throws IOException {
    var joined = Manual.joined();

    for (var file : files()) {
      var page = Files.readString(file).replace("](/console/docs/", "](");
      assertTrue(joined.replace("](/console/docs/", "](").contains(page), file::toString);
    }
    assertTrue(joined.contains("](/console/docs/limits.md#the-stock-plans)"));
    assertTrue(joined.contains("](/console/docs/job-states.svg)"));
    assertFalse(joined.contains("](limits.md"));
  }
}
