package dev.queencell.broker.engine.rule;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.http.OptionsDocument;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.storage.OptionTable;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that the table of queue options determines which options are parsed, stored, shown and
 * documented.
 */
class OptionTableTest {
  private static final Path OPEN_API =
      Path.of("src/main/resources/dev/queencell/broker/api/system/openapi.json");
  private static final Path PAGE = Path.of("../docs/developers/queue-options.md");
  private static final Map<Class<?>, String> JSON_TYPES =
      Map.of(int.class, "integer", boolean.class, "boolean", String.class, "string");

  private static QueueOptions apply(QueueOptions current, String changes, boolean replace) {
    return OptionsJson.apply(current, (ObjectNode) Json.mapper().readTree(changes), replace);
  }

  private static String refusal(String changes) {
    return assertThrows(OptionRefusedException.class, () -> apply(null, changes, false))
        .getMessage();
  }

  /** The names of the table, and the two that belong to the queue itself. */
  private static void assertNamesEveryOption(Collection<String> described) {
    var names = new TreeSet<>(Set.of("namespace", "task"));
    OptionTable.ROWS.forEach(row -> names.add(row.name()));
    assertEquals(names, new TreeSet<>(described));
  }

  @Test
  void openApiHasEveryOptionWithItsTypeAndDefault() {
    var described =
        Json.mapper().readTree(OPEN_API).at("/components/schemas/QueueOptions/properties");
    assertNamesEveryOption(described.propertyNames());
    for (var row : OptionTable.ROWS) {
      var schema = described.get(row.name());
      assertEquals(JSON_TYPES.get(row.type()), schema.path("type").stringValue(null), row.name());
      if (row.byDefault().isNull()) {
        assertFalse(schema.has("default"), row.name());
      } else if (schema.has("default") || row.spec().shownAtDefault()) {
        assertEquals(row.byDefault(), schema.get("default"), row.name());
      }
    }
  }

  @Test
  void thePageHasEveryOptionWithItsUnitAndDefault() throws IOException {
    var cellsByName = new TreeMap<String, String[]>();
    Files.readAllLines(PAGE).stream()
        .dropWhile(line -> !line.startsWith("| `"))
        .takeWhile(line -> line.startsWith("| `"))
        .map(line -> line.split("\\|"))
        .forEach(cells ->
            words(cells[1].replace("`", "")).forEach(name -> cellsByName.put(name, cells)));
    assertNamesEveryOption(cellsByName.keySet());
    for (var row : OptionTable.ROWS) {
      var cells = cellsByName.get(row.name());
      var unit = row.spec().unit();
      assertTrue(unit.isEmpty() || words(cells[2]).contains(unit), "the unit of " + row.name());
      if (!row.byDefault().isNull() && JSON_TYPES.containsKey(row.type())) {
        var expected =
            row.type() == int.class
                ? String.format(Locale.ROOT, "%,d", row.byDefault().intValue())
                : row.spec().byDefault();
        assertTrue(
            expected.isEmpty() || words(cells[3].replace("`", "")).contains(expected),
            "the default of " + row.name());
      }
    }
  }

  private static List<String> words(String cell) {
    return List.of(cell.strip().split("[,;:]? +"));
  }

  @Test
  void aValueOutOfBoundsIsRefusedWithWhatIsAccepted() {
    assertEquals(
        "options.retentionSinkHoldMaxSeconds must be from 60 to 31536000",
        refusal("{\"retentionSinkHoldMaxSeconds\":59}"));
    assertEquals(
        "options.retentionSinkHold must match [A-Za-z0-9._-]{0,64}",
        refusal("{\"retentionSinkHold\":\"a b\"}"));
    assertEquals(
        "options.leaseDurability must be \"strict\" or \"relaxed\"",
        refusal("{\"leaseDurability\":\"\"}"));
    assertEquals(
        "options.retryLimitCounts must be \"failures\", \"deliveries\" or null",
        refusal("{\"retryLimitCounts\":\"all\"}"));
    assertEquals("options.ttl must be a whole number of 32 bits", refusal("{\"ttl\":1.5}"));
    assertEquals("options.backPressure must be true or false", refusal("{\"backPressure\":1}"));
  }

  @Test
  void replaceResetsOptionsAndKeepsPausesAndWhatTheBrokerRecorded() {
    var set =
        apply(null, "{\"ttl\":\"9\",\"backPressure\":true,\"paused\":{\"pops\":true}}", false);
    assertEquals(9, apply(set, "{}", false).ttl());
    assertEquals(set, OptionsJson.read(OptionsJson.write(set)));

    var replaced = apply(OptionsJson.delaying(set), "{\"delaysMessages\":false}", true);
    assertEquals(0, replaced.ttl());
    assertFalse(replaced.backPressure());
    assertTrue(replaced.paused().pops());
    assertTrue(replaced.delaysMessages());
  }

  @Test
  void anOptionThatQueenMqLacksIsShownOnlyWhereItIsUsed() {
    var plain = OptionsDocument.of(apply(null, "{}", false));
    assertEquals(20, plain.size(), "the options of Queen MQ, and retryDelayMax");
    var relaxed = OptionsDocument.of(apply(null, "{\"leaseDurability\":\"relaxed\"}", false));
    assertEquals(plain.put("leaseDurability", "relaxed"), relaxed);
  }
}
