package dev.queencell.state;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages("dev.queencell.state");

  @Test
  void packagesPointOneWay() {
    var layers =
        layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer("main")
            .definedBy("dev.queencell.state");
    for (var name :
        List.of(
            "http",
            "edge",
            "session",
            "usage",
            "quota",
            "purge",
            "mail",
            "watch",
            "incident",
            "move",
            "broker",
            "control",
            "policy",
            "store")) {
      layers = layers.layer(name).definedBy("dev.queencell.state." + name);
    }
    layers
        .whereLayer("main")
        .mayNotBeAccessedByAnyLayer()
        .whereLayer("http")
        .mayOnlyBeAccessedByLayers("main")
        .whereLayer("edge")
        .mayOnlyBeAccessedByLayers("http", "session", "main")
        .whereLayer("session")
        .mayOnlyBeAccessedByLayers("http", "main")
        .whereLayer("usage")
        .mayOnlyBeAccessedByLayers("http", "main", "session")
        .whereLayer("purge")
        .mayOnlyBeAccessedByLayers("http", "main")
        .whereLayer("mail")
        .mayOnlyBeAccessedByLayers("main")
        .whereLayer("watch")
        .mayOnlyBeAccessedByLayers("http", "main")
        .whereLayer("incident")
        .mayOnlyBeAccessedByLayers("http", "main")
        .whereLayer("move")
        .mayOnlyBeAccessedByLayers("http", "main")
        .whereLayer("broker")
        .mayOnlyBeAccessedByLayers("http", "purge", "watch", "incident")
        .whereLayer("quota")
        .mayOnlyBeAccessedByLayers("http")
        .whereLayer("control")
        .mayOnlyBeAccessedByLayers(
            "http",
            "main",
            "edge",
            "session",
            "usage",
            "quota",
            "purge",
            "broker",
            "move",
            "watch",
            "incident",
            "mail")
        .whereLayer("policy")
        .mayOnlyBeAccessedByLayers("http", "edge", "control", "session", "usage", "quota", "purge")
        .check(CLASSES);
  }

  @Test
  void noPackagesFormACycle() {
    slices().matching("dev.queencell.state.(*)..").should().beFreeOfCycles().check(CLASSES);
  }
}
