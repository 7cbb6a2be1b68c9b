package dev.queencell.platform.sql;

import dev.queencell.platform.Resources;
import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import javax.sql.DataSource;

/**
 * Compares Flyway's history table with the migrations of this build, so that a restart need not
 * start Flyway. It only recognises an exact match; Flyway migrates or refuses everything else.
 */
public final class SchemaHistory {
  private static final Statements SQL = Statements.beside(SchemaHistory.class);

  private SchemaHistory() {}

  /**
   * Whether exactly the migrations in a folder of the class path were applied, with their present
   * checksums. False also when the database or the folder can't be read.
   */
  public static boolean isCurrent(DataSource database, String schema, String folder) {
    try (var session = database.getConnection()) {
      var built =
          fileNames(folder + "/").stream()
              .map(name -> name + " " + checksum(folder, name))
              .sorted()
              .toList();
      var tx = new Tx(session, SQL);
      return tx.holds("history/exists", schema)
          && built.equals(
              tx.onTables(schema).list("history/applied", String.class).stream().sorted().toList());
    } catch (SQLException | IOException | URISyntaxException e) {
      // Flyway meets the same fault, and retries or reports it.
      return false;
    }
  }

  /** Whether a folder of the class path has the migration with this number. */
  public static boolean has(String folder, String version) {
    try {
      return fileNames(folder + "/").stream()
          .anyMatch(name -> name.startsWith("V" + version + "__"));
    } catch (IOException | URISyntaxException e) {
      throw new IllegalStateException("can't list the migrations in " + folder, e);
    }
  }

  private static List<String> fileNames(String folder) throws IOException, URISyntaxException {
    var url = SchemaHistory.class.getResource("/" + folder);
    if (url.openConnection() instanceof JarURLConnection jar) {
      return jar.getJarFile().stream()
          .map(ZipEntry::getName)
          .filter(name -> name.startsWith(folder) && !name.equals(folder))
          .map(name -> name.substring(folder.length()))
          .toList();
    }
    try (var files = Files.list(Path.of(url.toURI()))) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  /** Flyway's checksum leaves out the line ends. */
  private static int checksum(String folder, String name) {
    var sum = new CRC32();
    sum.update(
        Resources.text("/" + folder + "/" + name)
            .replace("\n", "")
            .getBytes(StandardCharsets.UTF_8));
    return (int) sum.getValue();
  }
}
