package dev.queencell.measure.point;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * The load of a point, and the cell that it ran on. The difference between two points is the cost
 * of one thing only if their set-ups are equal but for that thing.
 *
 * @param options the loader's options in force, by name; empty when they are not known
 * @param home the cell's home; empty when it is not known
 * @param cell its caps, its broker's build, and the tenants' plans, by name
 */
public record Setup(Map<String, String> options, String home, Map<String, JsonNode> cell) {
  /** As the loader prints its configuration. */
  private static final Pattern OPTION = Pattern.compile("([a-z0-9-]+)=('.*?'(?= |$)|\\S*)");

  /** These name a run's files, or the way to its target, and leave the load as it is. */
  private static final Set<String> WITHOUT_EFFECT =
      Set.of(
          "run-id",
          "out",
          "note",
          "report",
          "drain",
          "home",
          "url",
          "tls-cert",
          "broker-token-file");

  public static Setup of(Point point) {
    var options = new LinkedHashMap<String, String>();
    var found = OPTION.matcher(point.text("config")).results();
    found.forEach(option -> options.put(option.group(1), option.group(2)));
    options.keySet().removeAll(WITHOUT_EFFECT);
    if (!point.text("target").isEmpty()) {
      options.put("target", point.text("target"));
    }
    var cell = new LinkedHashMap<String, JsonNode>();
    cell.put("the CPU cap", point.value("capCpus"));
    cell.put("the memory cap in bytes", point.value("capMemoryBytes"));
    cell.put("the tenants' plans", point.value("plans"));
    cell.put("the broker's build", point.record().at("/builds/broker/commit"));
    return new Setup(options, point.value("cell").path("home").asString(""), cell);
  }

  /** Every part by its name in a text, such as {@code -rate}; an unknown value is a dash. */
  public Map<String, String> parts() {
    var parts = new LinkedHashMap<String, String>();
    options.forEach((name, value) -> parts.put("-" + name, value));
    parts.put("the cell's home", home.isEmpty() ? "–" : home);
    cell.forEach((name, value) ->
        parts.put(name, value.isObject() ? value.toString() : value.asString("–")));
    return parts;
  }

  /** The same without these options. */
  public Setup without(String... names) {
    var rest = new LinkedHashMap<>(options);
    List.of(names).forEach(rest::remove);
    return new Setup(rest, home, cell);
  }

  /**
   * The options and the home that this set-up has and the other one has not, as in {@code proxy
   * -push-batch 10}; empty when there are none.
   */
  public String unlike(Setup other) {
    var text = new StringJoiner(" ");
    if (!home.equals(other.home)) {
      text.add(home);
    }
    options.forEach((name, value) -> {
      if (!value.equals(other.options.get(name))) {
        text.add(typed(name, value));
      }
    });
    return text.toString();
  }

  private static String typed(String name, String value) {
    return switch (value) {
      case "true" -> "-" + name;
      case "false" -> "-" + name + "=false";
      default -> name.equals("target") ? value : "-" + name + " " + value;
    };
  }
}
