package dev.queencell.tidy;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.Map.entry;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.queencell.platform.Housekeeping;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks the allowed dependencies between modules, over all their classes. The services communicate
 * only by HTTP. They share {@code platform}, {@code http}, {@code api} and {@code console}, which
 * depend on no service.
 */
class ModuleDirectionsTest {
  private static final String ROOT = "dev.queencell.";

  /** Each module's package with those of other modules that it may use. */
  private static final Map<String, List<String>> ALLOWED =
      Map.ofEntries(
          entry("platform", List.of()),
          entry("http", List.of("platform")),
          entry("api", List.of("platform", "http")),
          entry("cell", List.of("platform")),
          entry("client", List.of()),
          entry("console", List.of("platform", "http")),
          entry("broker", List.of("platform", "http", "api", "console")),
          entry("state", List.of("platform", "http", "api")),
          entry("proxy", List.of("platform", "http", "api", "console")),
          entry("loader", List.of("platform", "http", "api", "cell", "client")),
          entry("measure", List.of("platform", "cell")));

  /** Files that refer to each other, directly or through others. */
  private static final int CIRCLE_FILES_MAX = 12;

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.queencell");

  /** An executor silently cancels a periodic task that throws. */
  @Test
  void onlyHousekeepingSchedulesAServicesPeriodicTasks() {
    noClasses()
        .that()
        .resideOutsideOfPackages(ROOT + "client..", ROOT + "loader..", ROOT + "measure..")
        .and()
        .doNotBelongToAnyOf(Housekeeping.class)
        .should()
        .callMethodWhere(target(nameMatching("schedule(AtFixedRate|WithFixedDelay)")))
        .check(CLASSES);
  }

  @Test
  void everyModuleUsesOnlyThoseItMayKnow() {
    ALLOWED.forEach((module, others) -> {
      var own = CLASSES.that(isIn(module));
      assertFalse(own.isEmpty(), () -> "no classes of " + module + " on the class path");
      classes()
          .should()
          .onlyDependOnClassesThat(
              DescribedPredicate.describe(
                  "are in %s or %s".formatted(module, others),
                  target ->
                      !target.getPackageName().startsWith(ROOT)
                          || isIn(module).test(target)
                          || others.stream().anyMatch(other -> isIn(other).test(target))))
          .check(own);
    });
  }

  /** {@code BudgetUse} reports the heap in the metrics, and {@code measure} is no service. */
  @Test
  void onlyAPlanOfTheHeapReadsItsSize() {
    noClasses()
        .that()
        .haveNameNotMatching(".*HeapPlan|.*\\.BudgetUse|.*\\.measure\\..*")
        .should()
        .callMethod(Runtime.class, "maxMemory")
        .check(CLASSES);
  }

  @Test
  void noPackagesOfTheCommonModulesFormACycle() {
    var common = CLASSES.that(isIn("platform").or(isIn("http")).or(isIn("api")));
    slices().matching("dev.queencell.(**)").should().beFreeOfCycles().check(common);
  }

  private static DescribedPredicate<JavaClass> isIn(String module) {
    return DescribedPredicate.describe(
        "are in " + module,
        target -> (target.getPackageName() + ".").startsWith(ROOT + module + "."));
  }

  @Test
  void noCircleOfFilesIsLargerThanADozen() {
    var files = new HashMap<String, Set<String>>();
    for (var type : CLASSES) {
      files
          .computeIfAbsent(fileOf(type), key -> new HashSet<>())
          .addAll(used(type).stream().map(ModuleDirectionsTest::fileOf).toList());
    }
    var reached =
        files.keySet().stream().collect(Collectors.toMap(file -> file, file -> reach(files, file)));
    var largest = new TreeSet<String>();
    for (var file : files.keySet()) {
      var circle = new TreeSet<String>();
      for (var other : reached.get(file)) {
        if (reached.get(other).contains(file)) {
          circle.add(other);
        }
      }
      largest = circle.size() > largest.size() ? circle : largest;
    }
    assertTrue(
        largest.size() <= CIRCLE_FILES_MAX, "%d files: %s".formatted(largest.size(), largest));
  }

  /** All files that one leads to. */
  private static Set<String> reach(Map<String, Set<String>> files, String from) {
    var reached = new HashSet<String>();
    var next = new ArrayDeque<>(files.get(from));
    while (!next.isEmpty()) {
      var file = next.remove();
      if (reached.add(file)) {
        next.addAll(files.get(file));
      }
    }
    return reached;
  }

  private static Set<JavaClass> used(JavaClass type) {
    return type.getDirectDependenciesFromSelf().stream()
        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
        .filter(used -> used.getPackageName().startsWith(ROOT))
        .collect(Collectors.toSet());
  }

  private static String fileOf(JavaClass type) {
    return type.getName().replaceFirst("\\$.*", "");
  }
}
