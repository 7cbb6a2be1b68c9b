package dev.queencell.proxy.heap;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * The inputs of one request, drawn from their schemas. A <em>shape</em>, which is a seed, decides
 * for each field's name whether the field is sent, is new or known, and is small or as large as it
 * may be. So the items of a list are alike, and a shape that was served can be sent again and again
 * with new names.
 */
final class DrawnInputs {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** As in the plan {@code free}, less a payload's quotes and envelope. */
  private static final int PAYLOAD_BYTES_MAX = 255 * 1024;

  private static final int ITEMS_MAX = 100;
  private static final int NAME_BYTES_MAX = 255;

  /** {@link RouteBoundsIT} sends the largest bodies. */
  private static final int TEXT_BYTES_MAX = 1 << 20;

  private static final List<Long> USUAL_NUMBERS = List.of(1L, 1L, 10L, 100L, 3_600L, 86_400L);
  private static final List<String> TIMES =
      List.of("1970-01-01T00:00:00Z", "2020-01-01T00:00:00Z", "9999-12-31T23:59:59Z");

  /** The profiles that determine the sizes and options of a random request. */
  enum Mood {
    /** To keep the most: long lists of long names, small payloads, few options. */
    HOARDS,
    /** Likely to be accepted: short lists of short names, small payloads, few options. */
    MODEST,
    /** Anything. */
    VARIES,
    /** The same, and the request may wait for messages. */
    WAITS
  }

  private final GreedyCalls calls;
  private final KnownNames known;
  private final long shape;
  private final SplittableRandom random;
  private final Mood mood;
  private final Map<String, JsonNode> asked = new HashMap<>();
  private List<Map<String, JsonNode>> rows = List.of();
  private final Map<String, List<Map<String, JsonNode>>> rowsByField = new HashMap<>();
  private boolean hasMadeUpValue;
  private int wantedFields;
  private int item;
  private int textBytes;

  /**
   * @param random draws the names
   */
  DrawnInputs(GreedyCalls calls, KnownNames known, long shape, SplittableRandom random, Mood mood) {
    this.calls = calls;
    this.known = known;
    this.shape = shape;
    this.random = random;
    this.mood = mood;
  }

  /** The last name of each field that was drawn. */
  Map<String, JsonNode> asked() {
    return asked;
  }

  /** Whether the request has an odd value or an id that nobody has given out. */
  boolean hasMadeUpValue() {
    return hasMadeUpValue;
  }

  /** Chooses known things that fit the schemas' required fields; later draws name these things. */
  void aimAt(JsonNode... schemas) {
    var wanted = new ArrayList<String>();
    for (var schema : schemas) {
      addRequired("", schema, wanted);
    }
    wantedFields = wanted.size();
    rows = known.rowsWith(wanted, random);
    item = random.nextBoolean() ? 0 : random.nextInt(ITEMS_MAX);
  }

  private void addRequired(String field, JsonNode documented, List<String> wanted) {
    if (documented.isMissingNode()) {
      return;
    }
    var schema = variant(field, documented);
    if (schema.has("items")) {
      addRequired(field, schema.get("items"), wanted);
    } else if (!schema.has("properties") && !schema.has("enum")) {
      wanted.add(schema.path("knownAs").asString(field));
    }
    for (var name : schema.path("required")) {
      addRequired(name.asString(), schema.get("properties").path(name.asString()), wanted);
    }
  }

  private JsonNode variant(String field, JsonNode documented) {
    var schema = calls.schema(field, documented);
    var variants = schema.path("oneOf");
    return variants.isEmpty()
        ? schema
        : variant(field, variants.get(choice(field, "variant").nextInt(variants.size())));
  }

  JsonNode draw(String field, JsonNode documented) {
    var schema = variant(field, documented);
    if (schema.has("enum")) {
      return schema.get("enum").get(choice(field, "value").nextInt(schema.get("enum").size()));
    } else if (schema.has("properties")) {
      return object(schema);
    } else if (schema.has("items")) {
      return list(field, schema);
    } else if (schema.path("additionalProperties").isObject()) {
      return map(field, schema);
    } else if (isOdd(field) && !OddCalls.valuesFor(schema).isEmpty()) {
      hasMadeUpValue = true;
      return Json.mapper().valueToTree(pick(field, "value", OddCalls.valuesFor(schema)));
    }
    return switch (typeOf(schema)) {
      case "string" -> NODES.stringNode(text(field, schema));
      case "integer", "number" -> number(field, schema);
      case "boolean" -> NODES.booleanNode(chance(field, "value", 0.5));
      case "null" -> NODES.nullNode();
      default -> NODES.stringNode(payload(field));
    };
  }

  /** The first of a schema's types; empty where any JSON value will do. */
  static String typeOf(JsonNode schema) {
    var type = schema.path("type");
    return (type.isArray() ? type.get(0) : type).asString("");
  }

  private JsonNode object(JsonNode schema) {
    var object = NODES.objectNode();
    var required = schema.path("required").valueStream().map(JsonNode::asString).toList();
    double share = varies() ? pick("", "options", List.of(0.05, 0.2, 0.5)) : 0.02;
    for (var property : schema.get("properties").properties()) {
      var field = property.getKey();
      var described = calls.schema(field, property.getValue());
      if (described.has("waits")
          || required.contains(field)
          || chance(field, "sent", described.path("sentShare").asDouble(share))) {
        object.set(field, draw(field, property.getValue()));
      }
    }
    return object;
  }

  private JsonNode list(String field, JsonNode schema) {
    var list = NODES.arrayNode();
    int items = isLong(field, 0.3) ? schema.path("maxItems").asInt(ITEMS_MAX) : 1;
    for (int i = 0; i < items && (i == 0 || textBytes < TEXT_BYTES_MAX); i++, item++) {
      list.add(draw(field, schema.get("items")));
    }
    item -= list.size();
    return list;
  }

  private JsonNode map(String field, JsonNode schema) {
    var map = NODES.objectNode();
    int size = isLong(field, 0.3) ? schema.path("maxProperties").asInt(8) : 1;
    for (int i = 0; i < size; i++) {
      map.set(newName(0), draw(field + " value", schema.get("additionalProperties")));
    }
    return map;
  }

  private JsonNode number(String field, JsonNode schema) {
    if (schema.has("waits")) {
      return NODES.numberNode(mood == Mood.WAITS ? schema.path("maximum").asLong(600_000) : 0);
    }
    var told = row().get(field);
    if (told != null && told.isNumber() && chance(field, "known", 0.7)) {
      return told;
    }
    long most = schema.path("maximum").asLong(Long.MAX_VALUE);
    long number =
        Math.min(most, mood == Mood.HOARDS ? ITEMS_MAX : pick(field, "value", USUAL_NUMBERS));
    number = chance(field, "varies", 0.3) ? 1 + random.nextLong(number) : number;
    return NODES.numberNode(Math.max(schema.path("minimum").asLong(0), number));
  }

  private String text(String field, JsonNode schema) {
    if (schema.has("contentEncoding")) {
      var payload = payload(field);
      var bytes = payload.substring(payload.length() / 4).getBytes(UTF_8);
      return Base64.getEncoder().encodeToString(bytes);
    } else if (schema.path("format").asString("").equals("date-time")) {
      return pick(field, "value", TIMES);
    }
    var key = schema.path("knownAs").asString(field);
    var name = name(field, key, schema);
    textBytes += name.length();
    if (!schema.has("template")) {
      asked.put(key, NODES.stringNode(name));
    }
    return schema.path("template").asString("%s").formatted(name);
  }

  private String name(String field, String key, JsonNode schema) {
    boolean isId = schema.path("format").asString("").equals("uuid");
    double newShare = schema.path("newShare").asDouble(isId ? 0 : 0.3);
    if (!chance(
        field, "new", mood == Mood.HOARDS ? (newShare < 0.3 ? 0 : 2 * newShare) : newShare)) {
      var told = row().get(key);
      if (schema.has("stock") && (told == null || (mood == Mood.HOARDS && wantedFields <= 2))) {
        int number = choice(field, "stock").nextInt(schema.get("stock").asInt());
        return "stock" + number + "x".repeat(number % 2 * 200);
      }
      if (told == null || (schema.has("template") && random.nextBoolean())) {
        var others = rowsByField.computeIfAbsent(key, _ -> known.rowsWith(List.of(key), random));
        told = others.isEmpty() ? null : others.get(item % others.size()).get(key);
      }
      if (told != null) {
        return told.asString();
      }
    }
    if (isId) {
      hasMadeUpValue = true;
      return new UUID(random.nextLong(), random.nextLong()).toString();
    }
    int chars = isLong(field, 0.5) ? schema.path("maxLength").asInt(NAME_BYTES_MAX) : 0;
    var endings = schema.path("endings").valueStream().map(JsonNode::asString).toList();
    return newName(chars) + (endings.isEmpty() ? "" : pick(field, "ending", endings));
  }

  private String newName(int chars) {
    var name = "n" + Long.toString(random.nextLong(1L << 50), Character.MAX_RADIX);
    return name + "x".repeat(Math.max(0, chars - name.length()));
  }

  private String payload(String field) {
    double size = varies() ? choice(field, "size").nextDouble() : 1;
    var payload = newName(size < 0.04 ? PAYLOAD_BYTES_MAX : size < 0.2 ? 2_000 : 0);
    textBytes += payload.length();
    return payload;
  }

  private Map<String, JsonNode> row() {
    return rows.isEmpty() ? Map.of() : rows.get(item % rows.size());
  }

  /** In one shape of eight, some fields have values at the edge of their types. */
  private boolean isOdd(String field) {
    return varies() && chance("", "odd", 0.125) && chance(field, "odd", 0.25);
  }

  private boolean isLong(String field, double share) {
    return varies() ? chance(field, "long", share) : mood == Mood.HOARDS;
  }

  private boolean varies() {
    return mood == Mood.VARIES || mood == Mood.WAITS;
  }

  private <T> T pick(String field, String question, List<T> responses) {
    return responses.get(choice(field, question).nextInt(responses.size()));
  }

  private boolean chance(String field, String question, double share) {
    return choice(field, question).nextDouble() < share;
  }

  /** The same numbers for the same question about a field, throughout a shape. */
  private SplittableRandom choice(String field, String question) {
    return new SplittableRandom(shape + ((long) field.hashCode() << 32) + question.hashCode());
  }
}
