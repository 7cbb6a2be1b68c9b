package dev.queencell.testsupport;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.fail;

import dev.queencell.platform.Resources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Checks and regenerates a service's {@code schema.sql}, which shows people its current schema.
 *
 * <p>The definitions come from the catalog of a migrated database. The comments and the order of
 * the tables come from the file itself, because a comment in the database could only be corrected
 * by a migration, and each migration keeps older releases from opening the database.
 */
public final class SchemaFile {
  private static final String REGENERATE = "queencell.regenerate";
  private static final Path FILE = Path.of("schema.sql");
  private static final int LINE_LENGTH_MAX = 120;

  private static final String HEADER =
      """
      -- The current schema, generated from the migrations. It is for reading, and can't be run:
      -- name_{0..5} stands for six partitions, and (...) for a long expression that is in a migration.
      -- You can edit the comments below this header, and the order of the tables; regenerating keeps them.
      """;

  private static final Pattern OBJECT =
      Pattern.compile("CREATE (?:\\w+ )?((?:SCHEMA|TABLE|VIEW|SEQUENCE|FUNCTION) \\w+)[ (;]");
  private static final Pattern COLUMN = Pattern.compile(" {2}([a-z]\\w*) ");
  private static final Pattern LAST_CLAUSE =
      Pattern.compile(".*\\w.*(?= (WHERE|WITH|AND|DEFERRABLE|WHEN|EXECUTE) )");

  /**
   * A line of SQL with the comment lines above it.
   *
   * @param object the table or other object that it belongs to, as in {@code TABLE queues}
   */
  private record Line(String object, String comment, String sql) {
    boolean beginsObject() {
      return OBJECT.matcher(sql).lookingAt();
    }

    /** Identifies the line in the next version of the file, even if a column's type has changed. */
    String key() {
      var column = COLUMN.matcher(sql);
      return beginsObject() ? object : object + "." + (column.lookingAt() ? column.group(1) : sql);
    }
  }

  private SchemaFile() {}

  /**
   * Fails if the module's file differs from the database, or has no comment above a table, view or
   * function. With {@code -Dqueencell.regenerate}, rewrites the file first.
   *
   * @param test the calling test, which the command for regenerating names
   */
  public static void assertCurrent(TestDatabase migrated, String schema, Class<?> test)
      throws IOException, SQLException {
    var command = "tests/one.sh %s -D%s".formatted(test.getSimpleName(), REGENERATE);
    var stored = Files.exists(FILE) ? Files.readString(FILE) : "";
    var header = HEADER + "-- After changing a migration, run: " + command + "\n\n";
    var current = header + merge(definitions(migrated, schema), parse(stored));
    if (System.getProperty(REGENERATE) != null) {
      Files.writeString(FILE, current);
    } else if (!current.equals(stored)) {
      fail("%s is stale; run: %s".formatted(FILE.toAbsolutePath(), command));
    }
    var undescribed =
        parse(current).stream()
            .filter(line -> line.beginsObject() && line.comment().isEmpty())
            .map(Line::object)
            .toList();
    if (!undescribed.isEmpty()) {
      fail("%s needs a comment above each of %s".formatted(FILE.toAbsolutePath(), undescribed));
    }
  }

  private static List<String> definitions(TestDatabase database, String schema)
      throws SQLException {
    var definitions = new ArrayList<>(List.of("CREATE SCHEMA " + schema + ";"));
    try (var session = database.connect();
        var statement = session.createStatement()) {
      session.setSchema(schema);
      try (var rows = statement.executeQuery(Resources.text(SchemaFile.class, "definitions.sql"))) {
        while (rows.next()) {
          definitions.add(rows.getString(1));
        }
      }
    }
    return definitions;
  }

  /** Gives the definitions the stored comments and the stored order. New objects come last. */
  private static String merge(List<String> definitions, List<Line> stored) {
    var comments = new HashMap<String, String>();
    var objects = new LinkedHashMap<String, String>();
    for (var line : stored) {
      comments.putIfAbsent(line.key(), line.comment());
      objects.put(line.object(), "");
    }
    for (var definition : definitions) {
      for (var line : parse(definition.lines().map(SchemaFile::fold).collect(joining("\n")))) {
        var comment = comments.getOrDefault(line.key(), "");
        objects.merge(line.object(), comment + line.sql() + "\n", String::concat);
      }
    }
    return objects.values().stream().filter(text -> !text.isEmpty()).collect(joining("\n"));
  }

  private static List<Line> parse(String text) {
    var lines = new ArrayList<Line>();
    var object = "";
    var comment = new StringBuilder();
    for (var line : text.lines().toList()) {
      var begun = OBJECT.matcher(line);
      object = begun.lookingAt() ? begun.group(1) : object;
      // An indented comment in a function is part of its body.
      if ((object.startsWith("FUNCTION") ? line : line.strip()).startsWith("--")) {
        comment.append(line).append('\n');
      } else {
        if (!line.isBlank()) {
          lines.add(new Line(object, comment.toString(), line));
        }
        comment.setLength(0);
      }
    }
    return lines;
  }

  /** Breaks a long line before a clause, or else after a comma. */
  private static String fold(String line) {
    if (line.length() <= LINE_LENGTH_MAX) {
      return line;
    }
    var head = line.substring(0, LINE_LENGTH_MAX);
    var clause = LAST_CLAUSE.matcher(head);
    int end = clause.lookingAt() ? clause.end() : head.lastIndexOf(", ") + 1;
    return end == 0 ? line : line.substring(0, end) + "\n" + fold("   " + line.substring(end));
  }
}
