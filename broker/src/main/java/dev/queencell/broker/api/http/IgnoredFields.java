package dev.queencell.broker.api.http;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Collects the body fields and query parameters of one request that had no effect, so that the
 * response can list them. The parsers report what they skipped or what was never read, so there is
 * no list of known names to maintain. A field is listed by its path without indexes, {@code
 * items[].delayMs}, and a parameter as {@code ?group}. Not thread-safe.
 */
public final class IgnoredFields {
  public static final String HEADER = InternalHeader.IGNORED.field;
  public static final String FIELD = "ignoredFields";

  private static final int NAMES_MAX = 20;
  private static final int NAME_CHARS_MAX = 64;
  private static final Pattern INDEX = Pattern.compile("\\[\\d+]");
  private static final Pattern NOT_FOR_HEADER = Pattern.compile("[^!-~]|,");

  private List<String> names = List.of();

  /** Adds {@code ignoredOptions} to the response of a configure call, unless there are none. */
  public static Document addOptions(Document response, Stream<String> options) {
    var shown = shown(options);
    return shown.isEmpty() ? response : response.put("ignoredOptions", shown);
  }

  /** Limits the number and length of names for a response. */
  public static List<String> shown(Stream<String> names) {
    return names.limit(NAMES_MAX).map(IgnoredFields::shortened).toList();
  }

  private static String shortened(String name) {
    var kept =
        name.codePoints()
            .limit(NAME_CHARS_MAX)
            .map(point -> Character.getType(point) == Character.SURROGATE ? '?' : point)
            .toArray();
    return new String(kept, 0, kept.length);
  }

  /**
   * Records an ignored field.
   *
   * @param prefix the path in front of the name, such as {@code items[3].}
   */
  public void add(String prefix, String name) {
    if (names.size() == NAMES_MAX || names.contains(prefix + name)) {
      return;
    }
    var path = shortened(INDEX.matcher(prefix).replaceAll("[]") + name);
    if (!names.contains(path)) {
      names = new ArrayList<>(names);
      names.add(path);
    }
  }

  /** Records the non-null fields of an object. */
  public void addAll(ObjectNode unused) {
    unused.propertyNames().stream().filter(unused::hasNonNull).forEach(name -> add("", name));
  }

  /** Skips the value of an unknown field, and records the field unless the value is null. */
  public void skip(String prefix, BodyScan scan) {
    if (!scan.skipNull()) {
      add(prefix, scan.unknownName());
      scan.skip();
    }
  }

  /** Records all parameters, for a route that reads none; null means no query. */
  public void addQuery(String rawQuery) {
    if (rawQuery == null) {
      return;
    }
    try {
      Query.parse(rawQuery).reportUnread(this);
    } catch (HttpProblem badEncoding) {
      add("?", "");
    }
  }

  boolean isEmpty() {
    return names.isEmpty();
  }

  String headerValue() {
    return names.stream()
        .map(name -> NOT_FOR_HEADER.matcher(name).replaceAll("_"))
        .collect(Collectors.joining(", "));
  }

  /** Adds the names to a serialised response: to an object, or to an array's first object. */
  JsonOut addTo(JsonOut json) {
    var bytes = json.buffer();
    if (bytes[0] == '{') {
      return json.reopen().field(FIELD).raw(Json.bytes(names)).raw('}');
    } else if (bytes[1] != '{') {
      return json;
    }
    var list = Json.bytes(names);
    var out = new JsonOut(json.size() + list.length + NAME_CHARS_MAX).raw(bytes, 0, 2);
    return out.field(FIELD).raw(list).raw(',').raw(bytes, 2, json.size() - 2);
  }
}
