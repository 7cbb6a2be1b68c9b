package dev.queencell.growth;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The SQL in the product's sources, apart from migrations.
 *
 * @param statements of the resources, without comments: {@code state/sql/keys/revoke} is the part
 *     {@code revoke} of {@code dev/queencell/state/sql/keys.sql}
 * @param inJava the strings that begin like a statement, joined for each class, by its file's path
 */
record Sources(Map<String, String> statements, Map<String, String> inJava) {

  /** The starter's statements run in an application's database. */
  private static final Set<String> OUTSIDE_THE_CELL =
      Set.of("target", "tests", "test", "node_modules", "examples", "spring-boot-starter");

  private static final Pattern RESOURCE =
      Pattern.compile(".*/src/main/resources/(?:dev/queencell/)?(?!.*/V\\d+__)(.*)\\.sql");
  private static final Pattern STRING =
      Pattern.compile("(?s)\"\"\"(.*?)\"\"\"|'\"'|\"((?:[^\"\\\\\n]++|\\\\.)*+)\"");
  private static final Pattern SQL =
      Pattern.compile(
          "(?s)\\s*(SET \\S+ =|SELECT |INSERT INTO |UPDATE \\S+ SET |DELETE FROM |MERGE INTO "
              + "|WITH .* AS \\(|TRUNCATE |COPY |VACUUM|ANALYZE |(CREATE|ALTER|DROP) [A-Z]+ "
              + "|select .* from |insert into |delete from ).*");

  /** The repository's folder. */
  static Path root() {
    var folder = Path.of("").toAbsolutePath();
    while (!Files.exists(folder.resolve("vm-cell.sh"))) {
      folder = folder.getParent();
    }
    return folder;
  }

  static Sources read() throws IOException {
    var found = new Sources(new TreeMap<>(), new TreeMap<>());
    var root = root();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            var name = folder.getFileName().toString();
            return !folder.equals(root) && (OUTSIDE_THE_CELL.contains(name) || name.startsWith("."))
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            var path = root.relativize(file).toString();
            var resource = RESOURCE.matcher(path);
            if (resource.matches()) {
              found.addResource(resource.group(1), Files.readString(file));
            } else if (path.endsWith(".java")) {
              found.addJava(path, Files.readString(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return found;
  }

  /** The {@code SET} statements with which a class opens its sessions. */
  String settingsOf(String className) {
    return inJava.entrySet().stream()
        .filter(file -> file.getKey().endsWith("/" + className + ".java"))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException(className + " has no settings"));
  }

  private void addResource(String name, String text) {
    var parts = text.split("(?m)^-- name: ", -1);
    if (parts.length == 1) {
      statements.put(name, withoutComments(text));
    }
    for (int i = 1; i < parts.length; i++) {
      var nameAndSql = parts[i].split("\n", 2);
      statements.put(name + "/" + nameAndSql[0], withoutComments(nameAndSql[1]));
    }
  }

  private void addJava(String path, String text) {
    STRING
        .matcher(text.replaceAll("\"\\s*\\+\\s*\"", ""))
        .results()
        .map(string -> string.group(1) == null ? string.group(2) : string.group(1))
        .filter(string -> string != null && SQL.matcher(string).matches())
        .forEach(sql -> inJava.merge(path, sql, (first, next) -> first + ";" + next));
  }

  private static String withoutComments(String sql) {
    return sql.replaceAll("(?m)^\\s*--.*\n", "").strip();
  }
}
