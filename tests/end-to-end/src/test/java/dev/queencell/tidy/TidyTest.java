package dev.queencell.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Applies the repository's lint rules to every file that git tracks. */
class TidyTest {
  /** Methods that may be longer than the limit, each with its reason. */
  private static final Map<String, String> LONGER_WITH_REASON =
      Map.of(
          "proxy/src/test/java/dev/queencell/proxy/route/RouteClassifierTest.java"
              + "#everyListedRouteHasItsClass",
          "a table: every route with its class, a line each");

  /** Files that may hold what is forbidden elsewhere. */
  private static final Map<String, String> STRAY_WORDS_WITH_REASON =
      Map.of(
          "tests/end-to-end/src/test/java/dev/queencell/tidy/TextRules.java",
          "it lists the words",
          "tests/end-to-end/src/test/java/dev/queencell/tidy/RulesTest.java",
          "it shows the rules failing");

  private static Repository repository;

  @BeforeAll
  static void read() throws IOException, InterruptedException {
    repository = Repository.read();
  }

  @Test
  void everyFileIsTextButTheScreenshotsOfTheReadme() {
    assertEquals("docs/comparison.png\ndocs/console.png", String.join("\n", repository.binaries()));
  }

  @Test
  void everyFileEndsWithOneLineBreak() {
    assertNothing(TextRules::lineEnds);
  }

  @Test
  void noTabsAndNoBlanksAtTheEndOfALine() {
    assertNothing(TextRules::blanks);
  }

  @Test
  void noUnfinishedWorkAndNothingOfOneMachine() {
    assertNothing(file ->
        STRAY_WORDS_WITH_REASON.containsKey(file.path()) ? List.of() : TextRules.strayWords(file));
  }

  @Test
  void nothingGeneratedIsTracked() {
    assertNothing(file -> TextRules.generated(file.path()));
  }

  @Test
  void namesSayADuty() {
    assertNothing(file -> TextRules.vagueNames(file.path()));
  }

  @Test
  void scriptsCanBeRunAndTheirPartsCanNot() {
    assertNothing(TextRules::scripts);
  }

  @Test
  void aPartOfTheScriptsCallsOnlyThoseBelowIt() {
    assertEquals("", String.join("\n", ScriptLayers.violations(repository.texts())));
  }

  @Test
  void thePartsOfTheScriptsStayShort() {
    assertEquals(
        List.of(),
        ScriptLayers.scripts(repository.texts()).stream()
            .filter(file -> file.lines().size() > ScriptLayers.FILE_LINES_MAX)
            .map(Tracked::path)
            .toList());
  }

  @Test
  void javaMethodsStayShort() throws IOException {
    var java = repository.texts().stream().filter(Tracked::isJava).toList();
    assertEquals(
        String.join("\n", new TreeSet<>(LONGER_WITH_REASON.keySet())),
        String.join("\n", JavaSizes.tooLong(java)),
        "methods of more than %d lines; expected are the exceptions"
            .formatted(JavaSizes.METHOD_LINES_MAX));
  }

  @Test
  void everyPackageSaysWhatItOwns() {
    assertEquals("", String.join("\n", TreeRules.packagesWithoutInfo(repository.texts())));
  }

  @Test
  void everySqlResourceIsNamedByCode() {
    assertEquals("", String.join("\n", TreeRules.deadSql(repository.texts())));
  }

  @Test
  void linksInTheDocumentsLeadSomewhere() {
    var files = new ArrayList<>(repository.texts());
    repository.binaries().forEach(path -> files.add(new Tracked(path, false, "")));
    assertEquals("", String.join("\n", TreeRules.brokenLinks(files)));
  }

  private static void assertNothing(Function<Tracked, List<String>> rule) {
    assertEquals(
        "",
        String.join(
            "\n", repository.texts().stream().flatMap(file -> rule.apply(file).stream()).toList()));
  }
}
