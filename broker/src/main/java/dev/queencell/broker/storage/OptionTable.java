package dev.queencell.broker.storage;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.platform.Json;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The metadata of all configurable queue options, read once by reflection from {@link
 * QueueOptions}. It drives the parsing, storing and display of options, while the broker's logic
 * reads the record's fields directly.
 */
public final class OptionTable {
  /**
   * The metadata of one queue option: its name in JSON, its Java type, unit, default and bounds.
   */
  public record Row(String name, Class<?> type, Option spec) {
    /** The default, as a new JSON value. */
    public JsonNode byDefault() {
      return type == String.class
          ? Json.mapper().getNodeFactory().stringNode(spec.byDefault())
          : Json.mapper().readTree(spec.byDefault());
    }

    /** Whether a value has the option's type and lies within its bounds. */
    public boolean accepts(JsonNode value) {
      if (type == int.class) {
        return value.isIntegralNumber()
            && value.canConvertToInt()
            && value.intValue() >= spec.min()
            && value.intValue() <= spec.max();
      }
      if (type == String.class) {
        return value.isString() && accepts(value.stringValue());
      }
      return type == boolean.class ? value.isBoolean() : value.isObject();
    }

    private boolean accepts(String text) {
      if (spec.oneOf().length > 0) {
        return text.equals(spec.byDefault()) || List.of(spec.oneOf()).contains(text);
      }
      return spec.pattern().isEmpty() || text.matches(spec.pattern());
    }

    /**
     * The bounds of a number or a string, as the text that follows its name in an error message.
     */
    public String bounds() {
      if (type == int.class) {
        return "must be from %d to %d".formatted(spec.min(), spec.max());
      }
      if (spec.oneOf().length == 0) {
        return "must match " + spec.pattern();
      }
      var words = new ArrayList<>(Arrays.stream(spec.oneOf()).map(w -> '"' + w + '"').toList());
      if (!List.of(spec.oneOf()).contains(spec.byDefault())) {
        words.add("null");
      }
      var last = words.removeLast();
      return "must be " + (words.isEmpty() ? "" : String.join(", ", words) + " or ") + last;
    }
  }

  private static final List<RecordComponent> COMPONENTS =
      List.of(QueueOptions.class.getRecordComponents());

  /** Every option, in the order in which responses show them. */
  public static final List<Row> ROWS =
      COMPONENTS.stream()
          .filter(component -> component.isAnnotationPresent(Option.class))
          .map(c -> new Row(nameOf(c), typeOf(c), c.getAnnotation(Option.class)))
          .toList();

  private static final ObjectNode DEFAULTS = readDefaults();

  private OptionTable() {}

  /** The option of a name. */
  public static Optional<Row> named(String name) {
    return ROWS.stream().filter(row -> row.name().equals(name)).findFirst();
  }

  /** A new object with every component of {@link QueueOptions} at its default. */
  public static ObjectNode defaults() {
    return DEFAULTS.deepCopy();
  }

  private static String nameOf(RecordComponent component) {
    var renamed = component.getAccessor().getAnnotation(JsonProperty.class);
    return renamed == null ? component.getName() : renamed.value();
  }

  private static Class<?> typeOf(RecordComponent component) {
    if (component.getType().isEnum()) {
      return String.class;
    }
    return component.getType() == Integer.class ? int.class : component.getType();
  }

  /** A component that is no option starts as false, 0 or null. */
  private static ObjectNode readDefaults() {
    var defaults = Json.object();
    for (var component : COMPONENTS) {
      if (component.getType() == boolean.class) {
        defaults.put(nameOf(component), false);
      } else if (component.getType().isPrimitive()) {
        defaults.put(nameOf(component), 0);
      } else {
        defaults.putNull(nameOf(component));
      }
    }
    ROWS.forEach(row -> defaults.set(row.name(), row.byDefault()));
    return defaults;
  }
}
