package dev.queencell.platform;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Records which settings come from an operator's settings file, and from which line, for error
 * messages. The start scripts load that file into the service's environment, and pass this
 * information in two further variables.
 *
 * @param file empty when there is none
 * @param lines the line number of each setting, by name
 */
record SettingsOrigin(String file, Map<String, Integer> lines) {
  static final String FILE = "QUEENCELL_SETTINGS_FILE";

  /** {@code NAME:LINE} pairs with blanks between them. */
  static final String LINES = "QUEENCELL_SETTINGS_LINES";

  /** Settings of the process itself, which its JVM and the system's libraries read. */
  private static final Pattern OF_THE_PROCESS =
      Pattern.compile(
          "_?JAVA_\\w+|JDK_JAVA_OPTIONS|(LD|LC|MALLOC)_\\w+|GLIBC_TUNABLES|LANG|TZ|PATH|HOME|TMPDIR");

  static SettingsOrigin of(Map<String, String> environment) {
    var lines = new HashMap<String, Integer>();
    var pairs = Pattern.compile("(\\S+):(\\d+)").matcher(environment.getOrDefault(LINES, ""));
    while (pairs.find()) {
      lines.put(pairs.group(1), Integer.parseInt(pairs.group(2)));
    }
    return new SettingsOrigin(environment.getOrDefault(FILE, ""), lines);
  }

  boolean has(String name) {
    return lines.containsKey(name);
  }

  /** What the file sets and neither the service has read nor its process reads, by line. */
  List<String> namesBeside(Collection<String> read) {
    return lines.keySet().stream()
        .filter(name -> !read.contains(name) && !OF_THE_PROCESS.matcher(name).matches())
        .sorted((one, other) -> Integer.compare(lines.get(one), lines.get(other)))
        .toList();
  }

  /** A problem's text, with the line of each setting of the file that it names. */
  String withLines(String problem) {
    return Pattern.compile("\\w+")
        .matcher(problem)
        .results()
        .map(MatchResult::group)
        .filter(this::has)
        .distinct()
        .reduce(problem, (text, name) -> "%s (%s line %d)".formatted(text, file, lines.get(name)));
  }
}
