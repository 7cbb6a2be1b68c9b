package dev.queencell.proxy;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.queencell.proxy");

  @Test
  void packagesPointOneWay() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .layer("main")
        .definedBy("dev.queencell.proxy")
        .layer("edge")
        .definedBy("dev.queencell.proxy.edge")
        .layer("limit")
        .definedBy("dev.queencell.proxy.limit")
        .layer("directory")
        .definedBy("dev.queencell.proxy.directory")
        .layer("inventory")
        .definedBy("dev.queencell.proxy.inventory")
        .layer("meter")
        .definedBy("dev.queencell.proxy.meter")
        .layer("route")
        .definedBy("dev.queencell.proxy.route")
        .layer("body")
        .definedBy("dev.queencell.proxy.body")
        .layer("sqs")
        .definedBy("dev.queencell.proxy.features.sqs")
        .layer("upstream")
        .definedBy("dev.queencell.proxy.upstream")
        .layer("metrics")
        .definedBy("dev.queencell.proxy.metrics")
        .layer("targets")
        .definedBy("dev.queencell.proxy.features.targets")
        .layer("egress")
        .definedBy("dev.queencell.proxy.egress")
        .whereLayer("targets")
        .mayOnlyBeAccessedByLayers("main")
        .whereLayer("egress")
        .mayOnlyBeAccessedByLayers("targets", "edge", "main")
        .whereLayer("main")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("edge")
        .mayOnlyBeAccessedByLayers("targets", "sqs", "main")
        .whereLayer("limit")
        .mayOnlyBeAccessedByLayers("sqs", "inventory", "edge", "main")
        .whereLayer("inventory")
        .mayOnlyBeAccessedByLayers("targets", "main")
        .whereLayer("meter")
        .mayOnlyBeAccessedByLayers("sqs", "edge", "main")
        .whereLayer("directory")
        .mayOnlyBeAccessedByLayers("targets", "sqs", "limit", "inventory", "meter", "edge", "main")
        .whereLayer("route")
        .mayOnlyBeAccessedByLayers("sqs", "directory", "edge")
        .whereLayer("body")
        .mayOnlyBeAccessedByLayers("targets", "sqs", "limit", "edge")
        .whereLayer("sqs")
        .mayOnlyBeAccessedByLayers("main")
        .whereLayer("upstream")
        .mayOnlyBeAccessedByLayers("targets", "directory", "inventory", "edge", "main")
        .whereLayer("metrics")
        .mayOnlyBeAccessedByLayers("targets", "sqs", "edge", "main")
        .check(CLASSES);
  }

  @Test
  void onlyTheModuleHttpKnowsJetty() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.eclipse.jetty..")
        .check(CLASSES);
  }

  @Test
  void noPackagesFormACycle() {
    slices().matching("dev.queencell.proxy.(**)").should().beFreeOfCycles().check(CLASSES);
  }
}
