package dev.queencell.client;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.simpleNameEndingWith;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientArchitectureTest {
  private static final String API = "dev.queencell.client";
  private static final String INTERNAL = API + ".internal";
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .importUrl(QueenClient.class.getProtectionDomain().getCodeSource().getLocation());

  @Test
  void eachInternalPackageUsesOnlyThoseBelowIt() {
    layeredArchitecture()
        .consideringOnlyDependenciesInLayers()
        .layer("json")
        .definedBy(INTERNAL + ".json")
        .layer("http")
        .definedBy(INTERNAL + ".http")
        .layer("send")
        .definedBy(INTERNAL + ".send")
        .layer("work")
        .definedBy(INTERNAL + ".work")
        .whereLayer("json")
        .mayNotAccessAnyLayer()
        .whereLayer("http")
        .mayOnlyAccessLayers("json")
        .whereLayer("send")
        .mayOnlyAccessLayers("json", "http")
        .whereLayer("work")
        .mayOnlyAccessLayers("json", "http")
        .ensureAllClassesAreContainedInArchitectureIgnoring(API, INTERNAL)
        .check(CLASSES);
  }

  @Test
  void theInternalPackagesUseOnlyTheExceptionsAndPlainValuesOfTheApi() {
    var values =
        belongToAnyOf(AckResult.class, Caller.class, ProducerOptions.class, Receipt.class)
            .or(JavaClass.Predicates.ENUMS)
            .or(simpleNameEndingWith("Exception"));
    noClasses()
        .that()
        .resideInAPackage(INTERNAL + "..")
        .should()
        .dependOnClassesThat(resideInAPackage(API).and(DescribedPredicate.not(values)))
        .check(CLASSES);
  }

  @Test
  void noPublicMemberOfTheApiShowsAnInternalType() {
    var showing =
        CLASSES.that(resideInAPackage(API)).stream()
            .filter(ClientArchitectureTest::isDocumented)
            .flatMap(type -> type.getAllMembers().stream())
            .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
            .filter(member -> member.reflect().toString().contains(INTERNAL))
            .toList();
    assertEquals(List.of(), showing);
  }

  private static boolean isDocumented(JavaClass type) {
    return type.getModifiers().contains(JavaModifier.PUBLIC)
        && type.getEnclosingClass().map(ClientArchitectureTest::isDocumented).orElse(true);
  }

  @Test
  void onlyTheTransportKnowsTheHttpLibraryUnderneath() {
    noClasses()
        .that()
        .resideOutsideOfPackage(INTERNAL + ".http")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.apache.hc..")
        .check(CLASSES);
  }

  @Test
  void apacheHttpClientIsNotOnTheClassPathWhereSpringWouldPreferIt() {
    assertNull(getClass().getResource("/org/apache/hc/client5/http/classic/HttpClient.class"));
  }
}
