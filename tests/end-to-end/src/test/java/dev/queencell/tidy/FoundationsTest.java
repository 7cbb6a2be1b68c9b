package dev.queencell.tidy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the project keeps its required libraries, top-level names and form of deployment. No
 * refactoring or optimisation may replace them.
 */
class FoundationsTest {
  private static Repository repository;

  @BeforeAll
  static void read() throws IOException, InterruptedException {
    repository = Repository.read();
  }

  /** The formatter removes unused imports, so an import proves a use. */
  @ParameterizedTest
  @CsvSource({
    "io.javalin, lib/http/src/main/",
    "com.zaxxer.hikari, state-db/src/main/",
    "org.postgresql, lib/platform/src/main/",
    "io.github.bucket4j, proxy/src/main/java/dev/queencell/proxy/limit/",
    "tools.jackson, broker/src/main/",
    "ch.qos.logback, lib/platform/src/main/",
    "org.junit.jupiter, broker/src/test/",
    "org.testcontainers, tests/support/src/main/"
  })
  void aRequiredLibraryIsInUse(String library, String folder) {
    assertHolds(folder, "\nimport " + library + ".");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pom.xml",
        "broker",
        "proxy",
        "state-db",
        "cell",
        "loader",
        "tools",
        "vm-cell.sh",
        "reset-cell-db.sh",
        "runpt.sh",
        "README.md"
      })
  void aRequiredNameIsAtTheTop(String name) {
    assertTrue(
        repository.texts().stream().anyMatch(file -> (file.path() + "/").startsWith(name + "/")),
        name + " is missing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"broker", "proxy", "state-db", "cell", "loader"})
  void aProgramIsBuiltAsAFatJar(String module) {
    assertHolds(module + "/pom.xml", "<artifactId>maven-shade-plugin</artifactId>");
    assertHolds(module + "/pom.xml", "<main.class>");
  }

  /** {@code tests/scripts/on-systemd.bats} tests the slice's cap on a running systemd. */
  @Test
  void theJarsRunUnderOneSystemdSlice() {
    assertHolds("tools/lib/", "-jar \"$jar\"");
    assertHolds("tools/lib/backend-systemd.sh", "--slice");
  }

  private static void assertHolds(String place, String text) {
    assertTrue(
        repository.texts().stream()
            .anyMatch(file -> file.path().startsWith(place) && file.text().contains(text)),
        "%s lacks %s".formatted(place, text.strip()));
  }
}
