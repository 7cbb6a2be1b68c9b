package dev.queencell.proxy.heap;

import dev.queencell.platform.Json;
import dev.queencell.proxy.heap.GreedyCalls.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Generates one variant of each API call per text or number field, with a boundary value or a value
 * of the wrong type in that field. The call's schema is narrowed so that the field is always sent
 * with that value.
 */
final class OddCalls {
  private static final List<Object> TEXTS =
      List.of("\0", "", " ", "é/%\"\\", "\uD83D\uDC1D", "é".repeat(1100), "..", "\n", 7);
  private static final List<Object> NUMBERS =
      List.of(Long.MAX_VALUE, Long.MIN_VALUE, Integer.MAX_VALUE, 1L << 32, -1, 0, 1e300, 0.5, "\0");
  private static final List<Object> TIMES =
      List.of(
          "+999999999-12-31T23:59:59Z",
          "-999999999-01-01T00:00:00Z",
          "+300000-01-01T00:00:00Z",
          "-5000-01-01T00:00:00Z",
          "0000-01-01T00:00:00Z",
          "+999999999-12-31",
          Long.toString(Long.MAX_VALUE),
          Long.toString(Long.MIN_VALUE),
          "\0");

  private final GreedyCalls calls;
  private final int valuesMax;

  /**
   * @param valuesMax how many odd values a field gets; the likeliest to do harm come first
   */
  OddCalls(GreedyCalls calls, int valuesMax) {
    this.calls = calls;
    this.valuesMax = valuesMax;
  }

  List<Call> all() {
    var all = new ArrayList<Call>();
    for (var call : calls.all()) {
      narrowed("", call.parameters())
          .forEach(odd -> all.add(new Call(call.route(), call.action(), odd, call.body())));
      narrowed("", call.body())
          .forEach(odd -> all.add(new Call(call.route(), call.action(), call.parameters(), odd)));
    }
    return all;
  }

  /** Copies of a schema, each with one odd value in one place. */
  private Stream<JsonNode> narrowed(String field, JsonNode documented) {
    if (documented.isMissingNode() || (field.isEmpty() && documented.isEmpty())) {
      return Stream.of();
    }
    var schema = calls.schema(field, documented);
    if (schema.has("oneOf")) {
      return schema.get("oneOf").valueStream().flatMap(variant -> narrowed(field, variant));
    } else if (schema.has("properties")) {
      return schema.get("properties").propertyNames().stream()
          .flatMap(name -> narrowedProperty(schema, name));
    } else if (schema.has("items")) {
      return narrowed(field, schema.get("items")).map(odd -> copy(schema).set("items", odd));
    } else if (schema.path("additionalProperties").isObject()) {
      var value = schema.get("additionalProperties");
      return Stream.concat(
          TEXTS.stream().limit(valuesMax).map(key -> withOneKey(key.toString(), value)),
          narrowed(field + " value", value)
              .map(odd -> copy(schema).set("additionalProperties", odd)));
    }
    return valuesFor(schema).stream()
        .limit(valuesMax)
        .map(value -> Json.object().set("enum", Json.mapper().valueToTree(List.of(value))));
  }

  private Stream<JsonNode> narrowedProperty(JsonNode schema, String name) {
    return narrowed(name, schema.get("properties").get(name))
        .map(odd -> {
          var narrowed = copy(schema);
          narrowed.withObjectProperty("properties").set(name, odd);
          narrowed.withArrayProperty("required").add(name);
          return narrowed;
        });
  }

  private static JsonNode withOneKey(String key, JsonNode value) {
    var schema = Json.object();
    schema.putObject("properties").set(key, value);
    schema.putArray("required").add(key);
    return schema;
  }

  private static ObjectNode copy(JsonNode schema) {
    return (ObjectNode) schema.deepCopy();
  }

  /** The odd values of a field; none for a boolean, or for a time to wait. */
  static List<Object> valuesFor(JsonNode schema) {
    if (schema.has("waits")) {
      return List.of();
    } else if (schema.path("format").asString("").equals("date-time")) {
      return TIMES;
    }
    return switch (DrawnInputs.typeOf(schema)) {
      case "integer", "number" -> NUMBERS;
      case "boolean", "null" -> List.of();
      default -> TEXTS;
    };
  }
}
