package dev.queencell.cell.home;

import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The {@code NAME='VALUE'} lines of {@code cell.env} and its like; see tools/lib/settings.sh. */
public final class SettingsFile {
  /** As the kit writes it, and as a person may have changed it. */
  private static final Pattern LINE =
      Pattern.compile(
          "\\s*(?:export\\s+)?([A-Z][A-Z0-9_]*)\\s*=\\s*"
              + "(?:'([^']*(?:'\\\\''[^']*)*)'|\"([^\"]*)\"|([^\\s'\"#]*))\\s*(?:#.*)?");

  private SettingsFile() {}

  /** The last line of a name wins. */
  public static Map<String, String> read(Path file) throws IOException {
    var settings = new HashMap<String, String>();
    for (var line : TextFile.read(file).lines().toList()) {
      var match = LINE.matcher(line);
      if (match.matches()) {
        Stream.of(match.group(2), match.group(3), match.group(4))
            .filter(Objects::nonNull)
            .forEach(value -> settings.put(match.group(1), value.replace("'\\''", "'")));
      }
    }
    return settings;
  }

  /** A line that {@link #read} and a shell read back. A control character becomes a blank. */
  public static String line(String name, Object value) {
    var text = value.toString().replaceAll("\\p{Cntrl}", " ").replace("'", "'\\''");
    return "%s='%s'\n".formatted(name, text);
  }
}
