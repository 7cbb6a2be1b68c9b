package dev.queencell.api.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks that the console and the manual, which repeat the list of plan limits, name every limit.
 */
class PlanLimitTest {
  private static List<String> missingIn(String file, String form) throws IOException {
    var text = Files.readString(Path.of("../..", file));
    return PlanLimit.columns().stream()
        .filter(name -> !text.contains(form.replace("NAME", name)))
        .toList();
  }

  @Test
  void theConsoleHasATitleForEveryLimit() throws IOException {
    var file = "lib/console/src/main/resources/dev/queencell/console/page/parts/plan.js";
    assertEquals(List.of(), missingIn(file, " NAME: ["));
  }

  @Test
  void theManualNamesEveryLimit() throws IOException {
    assertEquals(List.of(), missingIn("docs/developers/limits.md", "`NAME`"));
  }
}
