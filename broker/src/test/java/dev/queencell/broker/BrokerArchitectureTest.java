package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.queencell.broker.engine.Host;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Which package may know which. */
class BrokerArchitectureTest {
  private static final String ROOT = "dev.queencell.broker";

  private static final List<String> ON_ENTRIES =
      List.of("entries", "http", "json", "maintenance", "writer", "engine", "crypto", "store");

  /**
   * Each package with those that it may use; all may use "share", and the root puts them together.
   */
  private static final Map<String, List<String>> MAY_USE =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("http", List.of("json", "engine", "auth", "store")),
              Map.entry("json", List.of("store")),
              Map.entry(
                  "message",
                  List.of(
                      "http",
                      "json",
                      "spool",
                      "maintenance",
                      "kv",
                      "timers",
                      "entries",
                      "writer",
                      "engine",
                      "crypto",
                      "store")),
              Map.entry(
                  "entries",
                  List.of("http", "json", "maintenance", "writer", "engine", "crypto", "store")),
              Map.entry("kv", ON_ENTRIES),
              Map.entry("timers", ON_ENTRIES),
              Map.entry("streams", ON_ENTRIES),
              Map.entry(
                  "sqs",
                  List.of(
                      "http",
                      "json",
                      "auth",
                      "maintenance",
                      "writer",
                      "engine",
                      "crypto",
                      "store")),
              Map.entry("spool", List.of("engine", "crypto", "store")),
              Map.entry("maintenance", List.of("store")),
              Map.entry("engine", List.of("store")),
              Map.entry(
                  "owner", List.of("writer", "retention", "rule", "journal", "engine", "store")),
              Map.entry("writer", List.of("rule", "journal", "engine", "crypto", "store")),
              Map.entry("rule", List.of("engine", "store")),
              Map.entry("retention", List.of("writer", "engine", "store")),
              Map.entry("queues", List.of("http", "json", "writer", "journal", "engine", "store")),
              Map.entry(
                  "groups",
                  List.of(
                      "http",
                      "json",
                      "maintenance",
                      "writer",
                      "rule",
                      "journal",
                      "engine",
                      "store")),
              Map.entry(
                  "deadletters",
                  List.of(
                      "http",
                      "json",
                      "writer",
                      "maintenance",
                      "journal",
                      "engine",
                      "crypto",
                      "store")),
              Map.entry("traces", List.of("http", "json", "writer", "journal", "engine", "store")),
              Map.entry("browse", List.of("http", "json", "writer", "engine", "crypto", "store")),
              Map.entry(
                  "fetch",
                  List.of(
                      "engine",
                      "http",
                      "json",
                      "writer",
                      "maintenance",
                      "journal",
                      "crypto",
                      "store")),
              Map.entry(
                  "ephemeral",
                  List.of("http", "json", "writer", "maintenance", "journal", "engine", "store")),
              Map.entry("history", List.of("http", "json", "writer", "engine", "store")),
              Map.entry(
                  "system", List.of("http", "json", "spool", "maintenance", "engine", "store")),
              Map.entry("move", List.of("http", "writer", "engine", "crypto", "store")),
              Map.entry("journal", List.of("store")),
              Map.entry("store", List.of()),
              Map.entry("share", List.of()),
              Map.entry("crypto", List.of("store")),
              Map.entry("auth", List.of())));

  /** The ways to the system's time. */
  private static final Pattern SYSTEM_TIME =
      Pattern.compile(
          "System\\.(nanoTime|currentTimeMillis)|^java\\.time\\.\\w+\\.(now|system|tick)"
              + "|(Clock|Host)\\.system|\\.Waits\\.<init>");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages(ROOT);

  @Test
  void everyPackageUsesOnlyThoseItMayKnow() {
    var against = new TreeSet<String>();
    for (var type : CLASSES) {
      var own = packageOf(type);
      for (var used : used(type)) {
        var other = packageOf(used);
        boolean allowed =
            own.isEmpty()
                || own.equals(other)
                || other.equals("share")
                || MAY_USE.get(own).contains(other);
        if (!allowed) {
          against.add(own + " uses " + (other.isEmpty() ? "the root" : other));
        }
      }
    }
    assertEquals("", String.join("\n", against));
  }

  @Test
  void theWriterAndItsRulesTakeTimeOnlyFromTheInjectedClock() {
    var readers = new TreeSet<String>();
    for (var type : CLASSES) {
      if (packageOf(type).matches("(writer|rule|journal|retention)(\\..+)?")) {
        type.getAccessesFromSelf().stream()
            .map(access -> access.getTarget().getFullName())
            .filter(SYSTEM_TIME.asPredicate())
            .forEach(source -> readers.add(type.getSimpleName() + " uses " + source));
      }
    }
    assertEquals(Set.of("EngineConfig uses " + Host.class.getName() + ".system()"), readers);
  }

  private static Set<JavaClass> used(JavaClass type) {
    return type.getDirectDependenciesFromSelf().stream()
        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
        .filter(used -> (used.getPackageName() + ".").startsWith(ROOT + "."))
        .collect(Collectors.toSet());
  }

  private static String packageOf(JavaClass type) {
    return type.getPackageName().substring(ROOT.length()).replaceFirst("^\\.", "");
  }
}
