package dev.queencell.tidy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that each part in tools/lib calls only those that the prelude sources before it. */
final class ScriptLayers {
  static final int FILE_LINES_MAX = 420;

  private static final String FOLDER = "tools/lib/";
  private static final String PRELUDE = "prelude.sh";

  /** The prelude sources the first two, and say.sh the others. */
  private static final List<String> LOWEST =
      List.of("linux.sh", PRELUDE, "process.sh", "progress.sh", "say.sh", "needs.sh");

  private static final Pattern ORDER = Pattern.compile("PARTS_IN_ORDER=\\(([^)]*)\\)");
  private static final Pattern COMMENT = Pattern.compile("(?m)^ *#.*");
  private static final Pattern FUNCTION = Pattern.compile("(?m)^(\\w+)\\(\\) ");

  /** Such a name counts anywhere, since steps, traps and waits take a function as an argument. */
  private static final Pattern COMPOUND_NAME =
      Pattern.compile("(?<![\\w$./-])([a-z]+(?:_[a-z]+)+)(?![\\w=./\\[+-])");

  /** A single word may be prose, so it counts only where a command begins. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?m)(?:^ *|\\(|[&|{!] |\\b(?:if|elif|while|until) |; (?:then|else|do) )"
              + "(?=([a-z]+)(?:[ ;)]|$))");

  private static final Pattern OF_BACKEND = Pattern.compile("\\$\\{BACKEND}(\\w+)");

  private ScriptLayers() {}

  static List<Tracked> scripts(List<Tracked> files) {
    return files.stream().filter(file -> file.path().startsWith(FOLDER) && file.isShell()).toList();
  }

  /** The calls that lead upwards, and the parts that have no layer. */
  static List<String> violations(List<Tracked> files) {
    Map<String, String> parts =
        scripts(files).stream()
            .filter(file -> !file.text().startsWith("#!"))
            .collect(
                Collectors.toMap(
                    Tracked::name, file -> COMMENT.matcher(file.text()).replaceAll("")));
    var order = new ArrayList<>(LOWEST);
    matches(ORDER, parts.remove(PRELUDE))
        .flatMap(list -> Stream.of(list.strip().split("\\s+")))
        .forEach(name -> order.add(name + ".sh"));
    var owners = new HashMap<String, String>();
    parts.forEach((part, code) -> matches(FUNCTION, code).forEach(name -> owners.put(name, part)));

    var found = new ArrayList<String>();
    parts.forEach((part, code) -> {
      if (!order.contains(part)) {
        found.add(part + " is missing from PARTS_IN_ORDER");
        return;
      }
      for (var call : calls(code)) {
        if (order.indexOf(owners.get(call)) > order.indexOf(part)) {
          found.add("%s calls %s of %s, above it".formatted(part, call, owners.get(call)));
        }
      }
    });
    return found.stream().sorted().toList();
  }

  private static Set<String> calls(String code) {
    var calls = new LinkedHashSet<String>();
    matches(COMPOUND_NAME, code).forEach(calls::add);
    matches(COMMAND, code).forEach(calls::add);
    matches(OF_BACKEND, code)
        .forEach(ending -> calls.addAll(List.of("systemd" + ending, "supervised" + ending)));
    return calls;
  }

  private static Stream<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1));
  }
}
