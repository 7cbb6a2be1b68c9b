package dev.queencell.proxy.heap;

import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/**
 * Collects the names and ids from a tenant's requests and responses, for use in later random
 * requests. Each JSON object is kept as a row of its fields and those of the enclosing objects, so
 * a lease stays with its message, partition and group.
 */
final class KnownNames {
  private static final int ROWS_MAX = 40;

  /** Longer texts are payloads. */
  private static final int TEXT_CHARS_MAX = 2_000;

  /** The latest rows of each call. */
  private final Map<String, List<Map<String, JsonNode>>> rowsByCall = new LinkedHashMap<>();

  /** Remembers a call that was served. */
  void learn(String call, Map<String, JsonNode> asked, JsonNode response) {
    var rows = rowsByCall.computeIfAbsent(call, _ -> new ArrayList<>());
    collect(response.isContainer() ? response : Json.object(), asked, rows);
    rows.subList(0, Math.max(0, rows.size() - ROWS_MAX)).clear();
  }

  /** Forgets all that belongs to a queue, given by its name or URL. */
  void forget(String queue) {
    var name = lastSegment(queue);
    for (var rows : rowsByCall.values()) {
      rows.removeIf(
          row -> row.values().stream().anyMatch(v -> lastSegment(v.asString()).equals(name)));
    }
  }

  private static String lastSegment(String text) {
    return text.substring(text.lastIndexOf('/') + 1);
  }

  /** Adds a row for each innermost item of a list, or for the object where it has no list. */
  private static void collect(
      JsonNode node, Map<String, JsonNode> around, List<Map<String, JsonNode>> rows) {
    var row = new HashMap<>(around);
    int before = rows.size();
    for (var field : node.properties()) {
      var value = field.getValue();
      int chars = value.isString() ? value.asString().length() : 0;
      if (value.isNumber() || (chars > 0 && chars <= TEXT_CHARS_MAX)) {
        row.put(field.getKey(), value);
      }
    }
    for (var inner : node) {
      if (inner.isArray() || (inner.isObject() && node.isArray())) {
        collect(inner, row, rows);
      }
    }
    if (node.isObject() && rows.size() == before) {
      rows.add(row);
    }
  }

  /**
   * Some rows of one call, the latest first. Calls whose rows have more of the wanted fields are
   * far more likely; none if no row has any.
   */
  List<Map<String, JsonNode>> rowsWith(Collection<String> wanted, RandomGenerator random) {
    List<Map<String, JsonNode>> best = List.of();
    double bestScore = 0;
    for (var rows : rowsByCall.values()) {
      int found = 0;
      for (var row : rows) {
        found = Math.max(found, count(row, wanted));
      }
      int most = found;
      double score = most == 0 ? 0 : most + 1.2 * random.nextDouble();
      if (score > bestScore) {
        bestScore = score;
        best = rows.reversed().stream().filter(row -> count(row, wanted) == most).toList();
      }
    }
    return best;
  }

  private static int count(Map<String, JsonNode> row, Collection<String> wanted) {
    int count = 0;
    for (var field : wanted) {
      count += row.containsKey(field) ? 1 : 0;
    }
    return count;
  }
}
