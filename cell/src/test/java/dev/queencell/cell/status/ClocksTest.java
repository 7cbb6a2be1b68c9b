package dev.queencell.cell.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the status command reports about clocks and time zone rules. */
class ClocksTest {
  @TempDir Path folder;

  private String text(String fields, String systemVersion) throws IOException {
    var rules = Files.writeString(folder.resolve("tzdata.zi"), "# version " + systemVersion + "\n");
    var health = "{'clock':{'zoneRules':'2026a',%s}}".formatted(fields).replace('\'', '"');
    return Clocks.of(Json.mapper().readTree(health), rules).text();
  }

  @Test
  void clocksThatAgreeLeaveOnlyTheVersionOfTheRules() throws IOException {
    assertEquals("time   zone rules 2026a\n", text("'databaseOffsetSeconds':0.2", "2025b"));
  }

  @Test
  void anIgnoredWallClockIsNamed() throws IOException {
    assertTrue(text("'wallClockIgnored':true", "2026a").contains("is ignored"));
  }

  @Test
  void newerRulesAStepAndADifferenceAreNamed() throws IOException {
    assertEquals(
        """
        time   zone rules 2026a
          *** the system has newer zone rules (2026c); schedules get them with a newer JDK ***
          *** PostgreSQL's clock is 60.0 s behind the broker's wall clock; one of them is wrong ***
          the wall clock was last stepped at 2031-01-01T08:00:00Z; broker time is 9.0 s ahead of it
        """,
        text(
            "'databaseOffsetSeconds':-60,'brokerOffsetSeconds':9,'steppedAt':'2031-01-01T08:00:00Z'",
            "2026c"));
  }
}
