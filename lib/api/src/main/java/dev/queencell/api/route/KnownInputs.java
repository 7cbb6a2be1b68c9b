package dev.queencell.api.route;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The query parameters and body fields that a destructive call accepts. Such a call rejects all
 * others, and any that is repeated. Otherwise a misspelt or misplaced filter would be ignored, and
 * the call would affect more than was intended. An unknown field that is {@code null} is ignored.
 */
public record KnownInputs(List<String> parameters, List<String> fields) {
  /** The inputs of a call that takes only its path. */
  public static final KnownInputs NONE = of();

  private static final int ECHOED_CHARS_MAX = 80;

  /** The inputs of these names: {@code ?limit} is a query parameter, {@code limit} a field. */
  public static KnownInputs of(String... names) {
    return new KnownInputs(
        Stream.of(names).filter(name -> name.startsWith("?")).map(n -> n.substring(1)).toList(),
        Stream.of(names).filter(name -> !name.startsWith("?")).toList());
  }

  /**
   * Checks a request.
   *
   * @param rawQuery as it was sent; null for none
   * @param body empty, or a JSON object
   * @throws HttpProblem 400 that names the input, and what the call takes
   */
  public void check(String rawQuery, byte[] body) {
    if (rawQuery != null) {
      checkQuery(rawQuery);
    }
    try (var parser = Json.mapper().createParser(body)) {
      checkBody(parser);
    } catch (JacksonException e) {
      throw Json.refusal(e);
    }
  }

  private void checkQuery(String rawQuery) {
    var seen = new HashSet<String>();
    for (var pair : rawQuery.split("&", -1)) {
      if (pair.isEmpty()) {
        continue;
      }
      int equals = pair.indexOf('=');
      var name = decoded(equals < 0 ? pair : pair.substring(0, equals));
      checkName("query", name, parameters, seen);
      if (equals < 0) {
        throw refusal("query", name, "has no value");
      }
    }
  }

  private void checkBody(JsonParser parser) {
    var first = parser.nextToken();
    if (first == JsonToken.START_OBJECT) {
      var seen = new HashSet<String>();
      for (var name = parser.nextName(); name != null; name = parser.nextName()) {
        if (parser.nextToken() != JsonToken.VALUE_NULL || fields.contains(name)) {
          checkName("body", name, fields, seen);
        }
        parser.skipChildren();
      }
    } else if (first != null && first != JsonToken.VALUE_NULL) {
      throw HttpProblem.badRequest("bad body: expected a JSON object");
    }
    if (parser.nextToken() != null) {
      throw HttpProblem.badRequest("bad body: more than one JSON value");
    }
  }

  private void checkName(String place, String name, List<String> known, Set<String> seen) {
    if (!known.contains(name)) {
      throw refusal(place, name, "is unknown");
    }
    if (!seen.add(name)) {
      throw refusal(place, name, "is given twice");
    }
  }

  private HttpProblem refusal(String place, String name, String problem) {
    var echoed = name.substring(0, Math.min(name.length(), ECHOED_CHARS_MAX));
    return HttpProblem.badRequest(
        "bad %s: %s %s, and nothing was done; this call takes %s and %s"
            .formatted(
                place,
                echoed.replaceAll("[\\p{Cc}\\p{Cs}]", "?"),
                problem,
                listed("query parameters", parameters),
                listed("fields", fields)));
  }

  private static String listed(String kind, List<String> names) {
    return names.isEmpty() ? "no " + kind : "the " + kind + " " + String.join(", ", names);
  }

  private static String decoded(String name) {
    try {
      return URLDecoder.decode(name, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return name;
    }
  }
}
