package dev.queencell.state;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private static final String ROOT = "dev.queencell.state";

  /** From the bottom: the core, the features, and the operator's command line. */
  private static final List<String> LAYERS =
      List.of(
          "store",
          "policy",
          "control",
          "broker",
          "usage",
          "purge",
          "session",
          "http",
          "edge",
          "api",
          "features",
          "cli");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages(ROOT);

  /** So the core uses no feature, and only the root puts them together. */
  @Test
  void aPackageUsesOnlyThoseBelowIt() {
    for (int i = 0; i < LAYERS.size(); i++) {
      var ownAndBelow = packages(LAYERS.subList(0, i + 1));
      noClasses()
          .that()
          .resideInAPackage(ownAndBelow[i])
          .should()
          .dependOnClassesThat(
              resideInAPackage(ROOT + "..").and(resideOutsideOfPackages(ownAndBelow)))
          .check(CLASSES);
    }
  }

  @Test
  void everyPackageHasItsLayer() {
    classes()
        .that()
        .resideOutsideOfPackage(ROOT)
        .should()
        .resideInAnyPackage(packages(LAYERS))
        .check(CLASSES);
  }

  @Test
  void noPackagesFormACycle() {
    slices().matching(ROOT + ".(**)").should().beFreeOfCycles().check(CLASSES);
  }

  private static String[] packages(List<String> layers) {
    return layers.stream().map(layer -> ROOT + "." + layer + "..").toArray(String[]::new);
  }
}
