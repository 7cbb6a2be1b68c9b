package dev.queencell.api.grant;

import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * One of an API key's {@link Grants}: some operations on the names that fit its patterns. A pattern
 * is a name, or a prefix that ends in {@code *}.
 *
 * @param name the pattern of the queue or the namespace
 * @param part the pattern of the partition or the key
 * @param group the pattern of the consumer group
 */
record Grant(Kind kind, Set<Op> ops, String name, String part, String group) {
  static final String ANY = "*";

  private static final String GROUP = "group";
  private static final String OPS = "ops";

  /** What a grant names, with the field that narrows it and the operations that it takes. */
  enum Kind {
    QUEUE("partition", Op.PRODUCE, Op.CONSUME),
    TIMERS("key", Op.READ, Op.WRITE),
    KV("key", Op.READ, Op.WRITE);

    final String field = name().toLowerCase(Locale.ROOT);
    private final String partField;
    private final Op first;
    private final Op second;

    Kind(String partField, Op first, Op second) {
      this.partField = partField;
      this.first = first;
      this.second = second;
    }

    private List<String> fields() {
      return this == QUEUE ? List.of(field, partField, GROUP, OPS) : List.of(field, partField, OPS);
    }
  }

  /** An operation that a grant can allow. */
  enum Op {
    PRODUCE,
    CONSUME,
    READ,
    WRITE;

    final String word = name().toLowerCase(Locale.ROOT);
  }

  /**
   * Whether the grant has this operation for a part of a queue or namespace.
   *
   * @param askedPart null for all parts at once
   */
  boolean allows(Kind asked, Op op, String askedName, String askedPart) {
    return kind == asked && ops.contains(op) && fits(name, askedName) && fits(part, askedPart);
  }

  /** Whether a pattern covers a name. Null stands for all names at once. */
  static boolean fits(String pattern, String name) {
    if (name == null) {
      return pattern.equals(ANY);
    }
    return pattern.endsWith(ANY)
        ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
        : name.equals(pattern);
  }

  /**
   * Reads and checks a grant.
   *
   * @param place the grant's name in an error
   * @throws IllegalArgumentException naming the field that is wrong
   */
  static Grant read(JsonNode json, String place) {
    var kinds = Arrays.stream(Kind.values()).filter(kind -> json.has(kind.field)).toList();
    if (kinds.size() != 1) {
      throw new IllegalArgumentException(
          place + " takes an object with exactly one of queue, timers and kv");
    }
    var kind = kinds.getFirst();
    if (!kind.fields().containsAll(json.propertyNames())) {
      throw new IllegalArgumentException(
          "%s has an unknown field; it takes %s"
              .formatted(place, String.join(", ", kind.fields())));
    }
    return new Grant(
        kind,
        ops(kind, json.path(OPS), place),
        pattern(json, kind.field, place),
        pattern(json, kind.partField, place),
        pattern(json, GROUP, place));
  }

  private static Set<Op> ops(Kind kind, JsonNode json, String place) {
    var words = json.valueStream().map(op -> op.stringValue("")).collect(Collectors.toSet());
    var ops = EnumSet.of(kind.first, kind.second);
    ops.removeIf(op -> !words.contains(op.word));
    if (!json.isArray() || ops.isEmpty() || ops.size() < words.size()) {
      throw new IllegalArgumentException(
          "%s.ops takes a list of %s, %s or both"
              .formatted(place, kind.first.word, kind.second.word));
    }
    return ops;
  }

  /** Null is refused: a variable that a script has left unset must not widen a grant. */
  private static String pattern(JsonNode json, String field, String place) {
    var pattern = json.has(field) ? json.get(field).stringValue("") : ANY;
    int star = pattern.indexOf(ANY);
    String problem = null;
    if (pattern.isEmpty() || (star >= 0 && star < pattern.length() - 1)) {
      problem = "takes a name, a prefix that ends in *, or *";
    } else if (pattern.contains("{sub}")) {
      problem = "has {sub}, which is not supported; create an API key for each subject";
    } else if (pattern.chars().anyMatch(Character::isISOControl)
        || !StandardCharsets.UTF_8.newEncoder().canEncode(pattern)) {
      problem = "contains a control character or a lone surrogate";
    }
    if (problem != null) {
      throw new IllegalArgumentException(place + "." + field + " " + problem);
    }
    return pattern;
  }

  /** The JSON that {@link #read} takes, without the patterns that narrow nothing. */
  ObjectNode json() {
    var json = Json.object().put(kind.field, name);
    if (!part.equals(ANY)) {
      json.put(kind.partField, part);
    }
    if (!group.equals(ANY)) {
      json.put(GROUP, group);
    }
    ops.stream().map(op -> op.word).forEach(json.putArray(OPS)::add);
    return json;
  }

  /** The grant as one line of tab-separated values, such as {@code q pc orders.* * *}. */
  String line() {
    var initials = ops.stream().map(op -> op.word.substring(0, 1)).collect(Collectors.joining());
    return String.join("\t", kind.field.substring(0, 1), initials, name, part, group);
  }

  /**
   * Reads a {@link #line}.
   *
   * @throws IllegalArgumentException for another text
   */
  static Grant ofLine(String line) {
    var cells = line.split("\t", -1);
    if (cells.length != 5) {
      throw new IllegalArgumentException("a grant has five values");
    }
    var kind =
        switch (cells[0]) {
          case "q" -> Kind.QUEUE;
          case "t" -> Kind.TIMERS;
          case "k" -> Kind.KV;
          default -> throw new IllegalArgumentException("unknown kind of grant");
        };
    var ops = EnumSet.of(kind.first, kind.second);
    ops.removeIf(op -> cells[1].indexOf(op.word.charAt(0)) < 0);
    return new Grant(kind, ops, cells[2], cells[3], cells[4]);
  }
}
