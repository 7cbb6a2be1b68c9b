package dev.queencell.proxy.meter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.state.usage.Metering;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the tenant-state service, the console and the manual each list the proxy's usage
 * classes.
 */
class UsageClassTest {
  private static final String REFUSED = "refused_";

  @Test
  void theTenantStateAcceptsEveryClass() {
    assertEquals(wireNames().sorted().toList(), Metering.ROW_CLASSES.stream().sorted().toList());
  }

  @Test
  void theConsoleHasATitleForEveryRefusal() throws IOException {
    var file = "lib/console/src/main/resources/dev/queencell/console/page/screens/usage.js";
    assertEquals(List.of(), refusalsMissingIn(file, " NAME: \""));
  }

  @Test
  void theManualNamesEveryRefusal() throws IOException {
    assertEquals(List.of(), refusalsMissingIn("docs/operators/tenants.md", "`NAME`"));
  }

  private static List<String> refusalsMissingIn(String file, String form) throws IOException {
    var text = Files.readString(Path.of("..", file));
    return wireNames()
        .filter(name -> name.startsWith(REFUSED))
        .map(name -> name.substring(REFUSED.length()))
        .filter(reason -> !text.contains(form.replace("NAME", reason)))
        .toList();
  }

  private static Stream<String> wireNames() {
    return Stream.of(UsageClass.values()).map(UsageClass::wireName);
  }
}
