package dev.queencell.broker;

import static java.util.Map.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that every integration test runs a second tenant with the same names, to prove isolation.
 * A test either uses the engine's fixture, which provides that tenant and fails if it stayed idle,
 * or it or its superclass uses a field named {@code neighbour}.
 */
class NeighbourRuleTest {
  private static final Map<String, String> ALONE_WITH_REASON =
      Map.ofEntries(
          entry(
              "HealthIT", "asks for the health of the whole broker, which no tenant has a part in"),
          entry(
              "HealthProbesIT", "counts the sessions of health checks, which belong to no tenant"),
          entry("BrokerSchemaFileIT", "reads the catalog, which belongs to no tenant"),
          entry("HotStatementsIT", "explains statements on rows of partitions; nobody has them"),
          entry("ListParametersIT", "binds parameters, and reads no table"),
          entry("OldSnapshotIT", "counts the blocks that the journal's statements read"),
          entry("OptionsMigrationIT", "converts each queue's row by itself, whoever has it"),
          entry("TableCompactionIT", "moves the rows of one table, whoever has them"),
          entry("StaleStatisticsIT", "explains statements on empty tables"),
          entry("SchemaHistoryIT", "compares migrations, which belong to no tenant"),
          entry("StoredPayloadsIT", "searches generated values, and no table"),
          entry(
              "SilentClientIT",
              "parks pops at an engine without messages; nobody could see another's"));

  private static final Set<String> FIXTURES = Set.of("EngineFixture", "StateFixture");

  private static final JavaClasses TESTS =
      new ClassFileImporter()
          .withImportOption(new ImportOption.OnlyIncludeTests())
          .importPackages("dev.queencell.broker");

  @Test
  void everyIntegrationTestHasASecondTenantButThoseListed() {
    var tests = TESTS.stream().filter(type -> type.getSimpleName().endsWith("IT")).toList();
    var alone =
        tests.stream()
            .filter(type ->
                type.getClassHierarchy().stream().noneMatch(NeighbourRuleTest::hasNeighbour))
            .map(JavaClass::getSimpleName)
            .collect(Collectors.toCollection(TreeSet::new));
    assertEquals(new TreeSet<>(ALONE_WITH_REASON.keySet()), alone);
    assertTrue(tests.size() > ALONE_WITH_REASON.size(), "tests were found");
  }

  private static boolean hasNeighbour(JavaClass test) {
    return test.getConstructorCallsFromSelf().stream()
            .anyMatch(call -> FIXTURES.contains(call.getTargetOwner().getSimpleName()))
        || test.getFieldAccessesFromSelf().stream()
            .anyMatch(access ->
                access.getAccessType() == JavaFieldAccess.AccessType.GET
                    && access.getTargetOwner().equals(test)
                    && access.getName().replaceFirst("S$", "").equalsIgnoreCase("neighbour"));
  }
}
