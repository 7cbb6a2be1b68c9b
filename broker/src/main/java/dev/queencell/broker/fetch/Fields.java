package dev.queencell.broker.fetch;

import dev.queencell.broker.http.Names;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.http.HttpProblem;
import java.util.List;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/**
 * The fields of a request or of one of its entries. Null counts as absent; a wrong field is a 400.
 *
 * @param where stands before a field's name in a refusal
 */
record Fields(JsonNode node, String where) {
  List<Fields> entries(int countMax) {
    var list = node.path("entries");
    if (!list.isArray() || list.size() > countMax) {
      throw bad("entries", "a list of at most " + countMax);
    }
    return IntStream.range(0, list.size())
        .mapToObj(i -> new Fields(list.get(i), "entries[" + i + "]."))
        .toList();
  }

  String queue() {
    var queue = text("queue");
    if (queue == null) {
      throw bad("queue", "the name of a queue");
    }
    return Names.text(queue, where + "queue");
  }

  /** The number 3 names the partition "3". */
  String partition() {
    var value = node.path("partition");
    var name = value.isIntegralNumber() ? value.asString() : text("partition");
    return name == null ? Names.DEFAULT_PARTITION : Names.text(name, where + "partition");
  }

  /** Null for an absent or empty text. */
  String text(String name) {
    if (!node.hasNonNull(name)) {
      return null;
    }
    if (!node.get(name).isString()) {
      throw bad(name, "a string");
    }
    var text = node.get(name).stringValue();
    return text.isEmpty() ? null : text;
  }

  long number(String name) {
    var value = node.path(name);
    if (!value.isIntegralNumber() || !value.canConvertToLong() || value.longValue() < 0) {
      throw bad(name, "a whole number from 0");
    }
    return value.longValue();
  }

  int clamped(String name, int fallback, int min, int max) {
    return node.hasNonNull(name) ? Math.clamp(number(name), min, max) : fallback;
  }

  HttpProblem bad(String name, String wanted) {
    return BodyScan.bad(where + name + " must be " + wanted);
  }
}
