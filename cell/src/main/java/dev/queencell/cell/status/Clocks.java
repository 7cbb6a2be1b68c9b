package dev.queencell.cell.status;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/**
 * The clock offsets and the version of the time zone rules, from {@code clock} in the broker's
 * health response.
 *
 * @param brokerOffsetSeconds how far the broker's own clock is ahead of the wall clock
 * @param databaseOffsetSeconds how far PostgreSQL's clock is ahead of the wall clock
 * @param steppedAt when the wall clock was last stepped; null for never
 * @param wallClockIgnored the broker's clock continues from the date in an earlier release's data,
 *     not from the wall clock
 * @param zoneRules the version of the broker's rules, such as {@code 2026a}
 * @param systemZoneRules that of the operating system; null when unknown
 */
record Clocks(
    double brokerOffsetSeconds,
    double databaseOffsetSeconds,
    String steppedAt,
    boolean wallClockIgnored,
    String zoneRules,
    String systemZoneRules) {
  static final Path SYSTEM_RULES = Path.of("/usr/share/zoneinfo/tzdata.zi");

  /** The threshold of the alert in docs/monitoring/alerts.yml. */
  private static final double DATABASE_OFFSET_SECONDS_MAX = 5;

  /** The clocks in a health response; null when it has none. */
  static Clocks of(JsonNode health, Path systemRules) {
    var json = health.path("clock");
    return json.isObject()
        ? new Clocks(
            json.path("brokerOffsetSeconds").asDouble(0),
            json.path("databaseOffsetSeconds").asDouble(0),
            json.path("steppedAt").stringValue(null),
            json.path("wallClockIgnored").asBoolean(false),
            json.path("zoneRules").asString(""),
            versionIn(systemRules))
        : null;
  }

  private static String versionIn(Path rules) {
    try (var lines = Files.newBufferedReader(rules, StandardCharsets.ISO_8859_1)) {
      var head = lines.readLine();
      var version = "# version ([0-9]{4}[a-z]).*";
      return head != null && head.matches(version) ? head.replaceFirst(version, "$1") : null;
    } catch (IOException e) {
      return null;
    }
  }

  /** The lines of {@code status}. Clocks that have always agreed are not mentioned. */
  String text() {
    var text = new StringBuilder("time   zone rules %s%n".formatted(zoneRules));
    if (systemZoneRules != null && systemZoneRules.compareTo(zoneRules) > 0) {
      text.append(
          "  *** the system has newer zone rules (%s); schedules get them with a newer JDK ***%n"
              .formatted(systemZoneRules));
    }
    if (Math.abs(databaseOffsetSeconds) > DATABASE_OFFSET_SECONDS_MAX) {
      text.append(
          "  *** PostgreSQL's clock is %s the broker's wall clock; one of them is wrong ***%n"
              .formatted(offset(databaseOffsetSeconds)));
    }
    if (wallClockIgnored) {
      text.append(
          "  *** the wall clock is over a year behind the stored data, and is ignored; set it, or"
              + " restart the cell if it is right ***\n");
    }
    if (steppedAt != null) {
      text.append(
          "  the wall clock was last stepped at %s; broker time is %s it%n"
              .formatted(steppedAt, offset(brokerOffsetSeconds)));
    }
    return text.toString();
  }

  private static String offset(double seconds) {
    var side = seconds < 0 ? "behind" : "ahead of";
    return seconds == 0
        ? "equal to"
        : String.format(Locale.ROOT, "%.1f s %s", Math.abs(seconds), side);
  }
}
