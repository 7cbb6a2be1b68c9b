package dev.queencell.tidy;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Lint rules for the text of a single file. Each returns its findings, one per line. */
final class TextRules {
  private static final List<String> WITHOUT_TABS =
      List.of(".java", ".sh", ".bash", ".bats", ".sql", ".xml", ".md", ".json", ".properties");

  private static final List<Forbidden> FORBIDDEN =
      List.of(
          new Forbidden(
              "unfinished work", "\\b(TODO|FIXME|XXX|HACK|WIP)\\b", "todo fixme xxx hack wip"),
          new Forbidden("unfinished work", "(?i)\\bnot (yet )?implemented\\b", "implemented"),
          new Forbidden(
              "a document that the repository lacks", "(?i)\\bthe contract\\b", "contract"),
          new Forbidden("a developer's trace", "printStackTrace\\(\\)", "printstacktrace"),
          new Forbidden("a path of one machine", "(?<![\\w.$}])/root/", "/root/"),
          new Forbidden("a path of one machine", "(?<![\\w.$}])/home/[a-z]", "/home/"),
          new Forbidden("a path of one machine", "/usr/lib/jvm/[a-z]", "/usr/lib/jvm/"),
          // The download of Maven itself has no client that knows the address.
          new Forbidden(
              "a registry's host",
              "(?<!QUEENCELL_CENTRAL_URL:-)"
                  + "https?://(?!maven\\.apache\\.org/(POM|xsd)/)[\\w.-]*(maven|npm|pypi|crates|debian)",
              "maven npm pypi crates debian"));

  private static final Pattern GENERATED =
      Pattern.compile("(^|/)target/|\\.(class|jar|log|iml|orig|rej)$|(^|/)\\.jqwik-database$");

  private static final Pattern VAGUE_FOLDER =
      Pattern.compile("/(util|utils|common|helper|helpers|manager|managers|impl)/");
  private static final Pattern VAGUE_CLASS =
      Pattern.compile("/\\w*(Util|Utils|Helper|Helpers|Manager|Impl)\\.java$");

  /**
   * A text pattern that files must not contain.
   *
   * @param clues in lower case; a file with none of them is spared the slow search for the pattern
   */
  private record Forbidden(String what, Pattern pattern, List<String> clues) {
    private Forbidden(String what, String pattern, String clues) {
      this(what, Pattern.compile(pattern), List.of(clues.split(" ")));
    }
  }

  private TextRules() {}

  static List<String> lineEnds(Tracked file) {
    var found = new ArrayList<String>();
    if (!file.text().isEmpty() && !file.text().endsWith("\n")) {
      found.add(file.path() + ": no line break at the end");
    }
    if (file.text().endsWith("\n\n")) {
      found.add(file.path() + ": empty lines at the end");
    }
    if (file.text().indexOf('\r') >= 0) {
      found.add(file.path() + ": carriage returns");
    }
    return found;
  }

  static List<String> blanks(Tracked file) {
    boolean tabsForbidden = WITHOUT_TABS.stream().anyMatch(file.path()::endsWith);
    return findings(
        file,
        line -> {
          if (tabsForbidden && line.indexOf('\t') >= 0) {
            return "a tab";
          }
          return line.endsWith(" ") || line.endsWith("\t") ? "blanks at the end" : null;
        });
  }

  static List<String> strayWords(Tracked file) {
    var text = file.text().toLowerCase(Locale.ROOT);
    var suspected =
        FORBIDDEN.stream().filter(one -> one.clues().stream().anyMatch(text::contains)).toList();
    if (suspected.isEmpty()) {
      return List.of();
    }
    return findings(
        file,
        line ->
            suspected.stream()
                .filter(forbidden -> forbidden.pattern().matcher(line).find())
                .map(Forbidden::what)
                .findFirst()
                .orElse(null));
  }

  static List<String> generated(String path) {
    return GENERATED.matcher(path).find() ? List.of(path + ": a generated file") : List.of();
  }

  static List<String> vagueNames(String path) {
    boolean vague = VAGUE_FOLDER.matcher(path).find() || VAGUE_CLASS.matcher(path).find();
    return vague ? List.of(path + ": a name that says no duty") : List.of();
  }

  /**
   * A script is executable and names its interpreter; a part of one, which others source, is not
   * and tells the linter which shell it is for.
   */
  static List<String> scripts(Tracked file) {
    // Resources are run by code, which chooses the shell and the mode.
    if (!file.isShell() || file.path().contains("/src/main/resources/")) {
      return List.of();
    }
    var first = file.lines().isEmpty() ? "" : file.lines().getFirst();
    boolean isScript = first.equals("#!/usr/bin/env bash") || first.equals("#!/usr/bin/env bats");
    // The .shellcheckrc of tools/lib names the shell for all parts there.
    boolean isPart =
        first.startsWith(file.path().startsWith("tools/lib/") ? "# " : "# shellcheck shell=bash");
    if (!isScript && !isPart) {
      return List.of(file.path() + ":1: neither a script's first line nor a sourced part's");
    }
    boolean isTest = file.path().endsWith(".bats");
    if (!isTest && isScript != file.isExecutable()) {
      return List.of(
          file.path() + (isScript ? ": a script that is not executable" : ": an executable part"));
    }
    return List.of();
  }

  private interface LineRule {
    String check(String line);
  }

  private static List<String> findings(Tracked file, LineRule rule) {
    var found = new ArrayList<String>();
    var lines = file.lines();
    for (int i = 0; i < lines.size(); i++) {
      var what = rule.check(lines.get(i));
      if (what != null) {
        found.add("%s:%d: %s: %s".formatted(file.path(), i + 1, what, lines.get(i).strip()));
      }
    }
    return found;
  }
}
