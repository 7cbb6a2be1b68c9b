package dev.queencell.tidy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Lint rules for the relations between the repository's files. Each returns its findings, one per
 * line.
 */
final class TreeRules {
  private static final Pattern PACKAGE_FOLDER =
      Pattern.compile("(.*/)?src/(main|test)/java/(dev/.*)/[^/]+\\.java");
  private static final Pattern MODULE = Pattern.compile("^(.*?/)?src/");
  private static final Pattern STATEMENT = Pattern.compile("(?m)^-- name: (\\w+)$");
  private static final Pattern NAME = Pattern.compile("[\"/]([\\w./-]++)(?=\")");
  private static final Pattern SCRIPT_QUERY =
      Pattern.compile("(?:query|read)_database \\S+ ([\\w,-]+)");
  private static final Pattern MIGRATION_OR_SCHEMA =
      Pattern.compile("([VR][0-9_.]*__\\w+|schema)\\.sql");
  private static final Pattern LINK = Pattern.compile("\\[[^\\]]*\\]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("^#{1,6} +(.*)$");
  private static final Pattern FENCE = Pattern.compile("^\\s*(```|~~~)");

  private TreeRules() {}

  /** Every package of a module says in a {@code package-info.java} what it owns. */
  static List<String> packagesWithoutInfo(List<Tracked> files) {
    var packages = new TreeSet<String>();
    var described = new TreeSet<String>();
    for (var file : files) {
      var parts = PACKAGE_FOLDER.matcher(file.path());
      if (parts.matches()) {
        var name = (parts.group(1) == null ? "" : parts.group(1)) + parts.group(3);
        packages.add(name);
        if (file.name().equals("package-info.java")) {
          described.add(name);
        }
      }
    }
    packages.removeAll(described);
    return packages.stream().map(name -> name + ": no package-info.java").toList();
  }

  /**
   * An SQL resource that no code of its module names is dead, and so is a statement of one that
   * holds several: {@code -- name: find} in {@code keys.sql} is named {@code keys/find}.
   */
  static List<String> deadSql(List<Tracked> files) {
    var found = new ArrayList<String>();
    var named = new HashMap<String, Set<String>>();
    for (var sql : files) {
      if (sql.isSql() && !MIGRATION_OR_SCHEMA.matcher(sql.name()).matches()) {
        var stem = sql.name().substring(0, sql.name().length() - ".sql".length());
        var statements =
            STATEMENT
                .matcher(sql.text())
                .results()
                .map(name -> stem + "/" + name.group(1))
                .toList();
        for (var name : statements.isEmpty() ? List.of(stem) : statements) {
          if (!named.computeIfAbsent(module(sql), module -> names(module, files)).contains(name)) {
            found.add("%s: no code names %s".formatted(sql.path(), name));
          }
        }
      }
    }
    return found;
  }

  /**
   * Each string of a module's Java files, and each of its endings after a slash, without ".sql".
   * Also the queries that its shell scripts run.
   */
  private static Set<String> names(String module, List<Tracked> files) {
    var names = new HashSet<String>();
    for (var file : files) {
      if (file.path().endsWith(".sh") && module(file).equals(module)) {
        SCRIPT_QUERY
            .matcher(file.text())
            .results()
            .forEach(call -> names.addAll(List.of(call.group(1).split(",", -1))));
      }
      if (file.isJava() && module(file).equals(module)) {
        for (var text = NAME.matcher(file.text()); text.find(); ) {
          var name = text.group(1).replaceFirst("\\.sql$", "");
          int start = 0;
          do {
            names.add(name.substring(start));
            start = name.indexOf('/', start) + 1;
          } while (start > 0);
        }
      }
    }
    return names;
  }

  /** Links between the repository's own files lead somewhere, also to a heading. */
  static List<String> brokenLinks(List<Tracked> files) {
    var paths = files.stream().map(Tracked::path).collect(Collectors.toSet());
    var found = new ArrayList<String>();
    for (var file : files) {
      if (file.isMarkdown()) {
        for (var target : links(file)) {
          if (!leadsSomewhere(file, target, files, paths)) {
            found.add("%s: link to %s leads nowhere".formatted(file.path(), target));
          }
        }
      }
    }
    return found;
  }

  private static boolean leadsSomewhere(
      Tracked from, String target, List<Tracked> files, Set<String> paths) {
    int hash = target.indexOf('#');
    var place = hash < 0 ? target : target.substring(0, hash);
    var path = place.isEmpty() ? from.path() : resolved(from.path(), place);
    if (hash < 0) {
      return paths.contains(path) || paths.stream().anyMatch(one -> one.startsWith(path + "/"));
    }
    return files.stream()
        .filter(file -> file.path().equals(path))
        .anyMatch(file -> anchors(file).contains(target.substring(hash + 1)));
  }

  private static List<String> links(Tracked file) {
    return prose(file).stream()
        .flatMap(line -> LINK.matcher(line).results())
        .map(link -> link.group(1))
        .filter(target -> !target.contains("://") && !target.startsWith("mailto:"))
        .toList();
  }

  /** As the usual viewers make them: lower case, blanks to dashes, most punctuation dropped. */
  private static Set<String> anchors(Tracked file) {
    return prose(file).stream()
        .map(HEADING::matcher)
        .filter(Matcher::matches)
        .map(heading ->
            heading
                .group(1)
                .strip()
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N} _-]", "")
                .replace(' ', '-'))
        .collect(Collectors.toSet());
  }

  /** The lines outside of code blocks. */
  private static List<String> prose(Tracked file) {
    var lines = new ArrayList<String>();
    boolean isCode = false;
    for (var line : file.lines()) {
      if (FENCE.matcher(line).find()) {
        isCode = !isCode;
      } else if (!isCode) {
        lines.add(line.replaceAll("`[^`]*`", "code"));
      }
    }
    return lines;
  }

  private static String resolved(String from, String target) {
    var folder = Path.of("/" + from).getParent();
    return folder.resolve(target).normalize().toString().substring(1);
  }

  private static String module(Tracked file) {
    var module = MODULE.matcher(file.path());
    return module.find() ? String.valueOf(module.group(1)) : "";
  }
}
