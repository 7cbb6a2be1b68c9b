package dev.queencell.growth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that {@code bounds.md} matches the tables of both schemas; {@code cell.bats} checks it
 * against the files in a cell's home.
 */
class TableBoundsIT {
  @RegisterExtension static final TestDatabase DATABASE = Schemas.migrated();

  private static final String BOUNDS =
      "tests/end-to-end/src/test/resources/dev/queencell/growth/bounds.md";
  private static final Pattern SCHEMA = Pattern.compile("schema `(\\w+)`");
  private static final Pattern ROW =
      Pattern.compile("\\| (`.*`) \\| (quota|plan|age|tenants|fixed|operator) \\| .+ \\|");

  @Test
  void theListNamesTheBoundOfEveryTableAndOfNoOther() throws Exception {
    var listed = new ArrayList<String>();
    for (var section : Files.readString(Sources.root().resolve(BOUNDS)).split("\n## ", -1)) {
      var schema = SCHEMA.matcher(section);
      if (schema.find()) {
        tablesOf(section).forEach(table -> listed.add(schema.group(1) + "." + table));
      }
    }
    try (var session = DATABASE.connect()) {
      var unlisted = new ArrayList<>(Schemas.tables(session));
      listed.removeIf(unlisted::remove);
      assertEquals(List.of(), unlisted, "tables without a bound in " + BOUNDS);
      assertEquals(List.of(), listed, "listed twice, or in no schema");
    }
  }

  private static List<String> tablesOf(String section) {
    var tables = new ArrayList<String>();
    for (var line : section.lines().filter(one -> one.startsWith("| `")).toList()) {
      var row = ROW.matcher(line);
      assertTrue(row.matches(), "no kind of bound, or no explanation: " + line);
      tables.addAll(List.of(row.group(1).replace("`", "").split(", ", -1)));
    }
    return tables;
  }
}
