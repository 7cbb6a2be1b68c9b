package dev.queencell.platform;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsTest {
  @Test
  void everyProblemIsReportedAtOnceAndNamesWhatIsAccepted() {
    var settings =
        new Settings(Map.of("PORT", "70000", "ENFORCE", "perhaps", "MODE", "fast", "SIZE", "1k"));
    assertEquals(1, settings.integer("PORT", 1, 0, 65_535));
    assertTrue(settings.flag("ENFORCE", true));
    assertEquals("slow", settings.choice("MODE", "slow", "slow", "steady"));
    assertEquals(5, settings.number("SIZE", 5, 0, 10));
    settings.problem("TOKEN is not set; it takes the admin token");
    var refusal = assertThrows(IllegalStateException.class, settings::conclude);
    assertEquals(
        """
        bad settings:
          PORT is '70000'; it takes a whole number from 0 to 65535
          ENFORCE is 'perhaps'; it takes true or false
          MODE is 'fast'; it takes one of slow, steady
          SIZE is '1k'; it takes a whole number from 0 to 10
          TOKEN is not set; it takes the admin token\
        """,
        refusal.getMessage());
  }

  @Test
  void blankMeansUnsetAndDefaultsAreMarked() {
    var settings = new Settings(Map.of("HOST", "  ", "FLAG", "On"));
    assertEquals("127.0.0.1", settings.text("HOST", "127.0.0.1"));
    assertTrue(settings.flag("FLAG", false));
    assertFalse(settings.flag("OTHER", false));
    settings.conclude();
    assertEquals(
        "HOST = 127.0.0.1 (default)\nFLAG = true\nOTHER = false (default)", settings.describe());
  }

  @Test
  void aSecretComesFromAFileOrTheEnvironmentAndIsNeverShown(@TempDir Path folder) throws Exception {
    var file = Files.writeString(folder.resolve("token"), "hush\n");
    var settings = new Settings(Map.of("A_FILE", file.toString(), "B", "quiet"));
    assertEquals("hush", settings.secret("A"));
    assertEquals("quiet", settings.secret("B"));
    assertNull(settings.secret("C"));
    settings.conclude();
    assertFalse(settings.describe().contains("hush"));
    assertFalse(settings.describe().contains("quiet"));
  }

  @Test
  void anUnreadableOrEmptySecretFileIsAProblem(@TempDir Path folder) throws Exception {
    var empty = Files.createFile(folder.resolve("empty"));
    var settings =
        new Settings(
            Map.of("A_FILE", folder.resolve("none").toString(), "B_FILE", empty.toString()));
    assertNull(settings.secret("A"));
    assertNull(settings.secret("B"));
    var message = assertThrows(IllegalStateException.class, settings::conclude).getMessage();
    assertTrue(message.contains("A_FILE can't be read"), message);
    assertTrue(message.contains("B_FILE names an empty file"), message);
  }

  @Test
  void whatAPersonWroteIsNamedWithItsFileAndLine() {
    var settings =
        new Settings(
            Map.of(
                "PORT",
                "x",
                "PG_PORT",
                "1",
                "INTERVALL",
                "2000",
                "JAVA_TOOL_OPTIONS",
                "-Xss1m",
                "OTHER",
                "of the machine",
                SettingsOrigin.FILE,
                "conf/broker.local.env",
                SettingsOrigin.LINES,
                "JAVA_TOOL_OPTIONS:1 PG_PORT:2 INTERVALL:4 PORT:7"));
    settings.integer("PORT", 1, 0, 9);
    settings.integer("PG_PORT", 1, 0, 9);
    settings.integer("INTERVAL", 1, 0, 9);
    var refusal = assertThrows(IllegalStateException.class, settings::conclude);
    assertEquals(
        """
        bad settings:
          PORT is 'x'; it takes a whole number from 0 to 9 (conf/broker.local.env line 7)
          INTERVALL is not a setting of this service (conf/broker.local.env line 4)\
        """,
        refusal.getMessage());
  }

  @Test
  void aPasswordKeepsItsBlanksAndMarks(@TempDir Path folder) throws Exception {
    var file = Files.writeString(folder.resolve("password"), "\uFEFF a#\"b' \r\n");
    var settings = new Settings(Map.of("A_FILE", file.toString(), "B", " $x "));
    assertEquals(" a#\"b' ", settings.secret("A"));
    assertEquals(" $x ", settings.secret("B"));
  }

  @Test
  void aSecretThatAPersonWroteWinsOverTheFileThatTheKitNames(@TempDir Path folder)
      throws Exception {
    var file = Files.writeString(folder.resolve("password"), "of the kit").toString();
    var lines = "A:1 B:2 B_FILE:3";
    var settings =
        new Settings(
            Map.of(
                "A",
                "mine",
                "A_FILE",
                file,
                "B",
                "b",
                "B_FILE",
                file,
                SettingsOrigin.LINES,
                lines));
    assertEquals("mine", settings.secret("A"));
    assertEquals("of the kit", settings.secret("B"));
    settings.conclude();
  }

  @Test
  void aSecretIsReadFromUtf16Too(@TempDir Path own) throws Exception {
    var file =
        Files.writeString(own.resolve("secret"), "\uFEFFsésame\r", StandardCharsets.UTF_16LE);
    assertEquals("sésame", new Settings(Map.of("KEY_FILE", file.toString())).secret("KEY"));
  }
}
