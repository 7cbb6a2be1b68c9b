package dev.queencell.cell.prepare;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;

/**
 * The version of a service's jar and the database migrations that it contains, for checking an
 * upgrade.
 *
 * @param name version and commit
 * @param migrations the description of each, by its number
 */
record Release(String name, SortedMap<Integer, String> migrations) {
  private static final Pattern MIGRATION = Pattern.compile(".*/V(\\d{1,9})__(\\w+)\\.sql");

  static Release read(Path jar) throws IOException {
    try (var zip = new ZipFile(jar.toFile())) {
      var migrations = new TreeMap<Integer, String>();
      zip.stream()
          .map(entry -> MIGRATION.matcher(entry.getName()))
          .filter(Matcher::matches)
          .forEach(m -> migrations.put(Integer.valueOf(m.group(1)), m.group(2).replace('_', ' ')));
      var build = new Properties();
      var entry = zip.getEntry("dev/queencell/build.properties");
      if (entry != null) {
        build.load(zip.getInputStream(entry));
      }
      var commit = build.getProperty("commit", "");
      return new Release(
          build.getProperty("version", "an unnamed release")
              + (commit.matches("\\p{XDigit}+") ? " (%.7s)".formatted(commit) : ""),
          migrations);
    }
  }

  /** The migrations that the other release lacks, in their order. */
  List<String> beyond(Release other) {
    return migrations.entrySet().stream()
        .filter(migration -> !other.migrations.containsKey(migration.getKey()))
        .map(migration -> "V%d (%s)".formatted(migration.getKey(), migration.getValue()))
        .toList();
  }
}
