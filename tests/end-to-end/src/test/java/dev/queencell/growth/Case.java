package dev.queencell.growth;

import dev.queencell.platform.Resources;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A line of {@code cases.txt}, which describes the format: a statement with its arguments.
 *
 * @param growth with what the statement's cost may grow
 */
record Case(String statement, Map<String, String> options, Growth growth, String title) {
  private static final Pattern HEADING = Pattern.compile("\\[(\\S+)](.*)");
  private static final Pattern LINE =
      Pattern.compile("(\\S+)(.*?)(?: +-> (tenants|rows|both|not run): .{10,})?");
  private static final Pattern OPTION = Pattern.compile(" +([\\w%]+)=(?:'([^']*)'|(\\S+))");

  enum Growth {
    NONE,
    TENANTS,
    ROWS,
    BOTH,
    NOT_RUN;

    static Growth of(boolean withTenants, boolean withRows) {
      if (withTenants) {
        return withRows ? BOTH : TENANTS;
      }
      return withRows ? ROWS : NONE;
    }
  }

  static List<Case> all() {
    var cases = new ArrayList<Case>();
    var folder = "";
    var shared = "";
    var text = Resources.text("/dev/queencell/growth/cases.txt").replaceAll("\n +", " ");
    for (var line : text.lines().filter(one -> !one.isEmpty() && !one.startsWith("#")).toList()) {
      var heading = HEADING.matcher(line);
      if (heading.matches()) {
        folder = heading.group(1);
        shared = heading.group(2);
      } else {
        cases.add(parse(folder, shared, line));
      }
    }
    return cases;
  }

  private static Case parse(String folder, String shared, String line) {
    var parts = LINE.matcher(line);
    if (!parts.matches() || !OPTION.matcher(parts.group(2)).replaceAll("").isBlank()) {
      throw new IllegalArgumentException("cases.txt has a line that is no case: " + line);
    }
    var options = new HashMap<String, String>();
    OPTION
        .matcher(shared + parts.group(2))
        .results()
        .forEach(one -> options.put(one.group(1), one.group(one.group(2) == null ? 3 : 2)));
    var growth =
        switch (parts.group(3)) {
          case "tenants" -> Growth.TENANTS;
          case "rows" -> Growth.ROWS;
          case "both" -> Growth.BOTH;
          case "not run" -> Growth.NOT_RUN;
          case null, default -> Growth.NONE;
        };
    var statement = folder + "/" + parts.group(1);
    return new Case(statement, options, growth, statement + parts.group(2));
  }

  /** The case with a table in place of {@code TABLE}. */
  Case on(String table) {
    var changed = new HashMap<>(options);
    changed.replaceAll((name, value) -> value.replace("TABLE", table));
    return new Case(statement, changed, growth, title + " on " + table);
  }

  /** The statements that the case puts into its own. */
  List<String> fragments() {
    return substitutes("%").stream().filter(one -> one.startsWith("@")).map(this::sibling).toList();
  }

  /** The text to run. */
  String sql(Sources sources) {
    return filled(sources.statements().get(statement), "%", sources);
  }

  private String filled(String sql, String option, Sources sources) {
    var texts =
        substitutes(option).stream()
            .map(one ->
                one.startsWith("@")
                    ? filled(sources.statements().get(sibling(one)), option + "%", sources)
                    : one)
            .map(one -> one.matches("\\d+") ? Integer.valueOf(one) : one)
            .toArray();
    return texts.length == 0 ? sql : sql.formatted(texts);
  }

  private List<String> substitutes(String option) {
    return options.containsKey(option) ? List.of(options.get(option).split("\\|", -1)) : List.of();
  }

  /** A statement by its whole name, or by the end of a name that begins like the case's own. */
  private String sibling(String reference) {
    if (reference.matches("@(broker|state)/.*")) {
      return reference.substring(1);
    }
    var steps = "(/[^/]+){%d}$".formatted(reference.split("/", -1).length);
    return statement.replaceFirst(steps, "/" + reference.substring(1));
  }
}
