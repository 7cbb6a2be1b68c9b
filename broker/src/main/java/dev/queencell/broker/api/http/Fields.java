package dev.queencell.broker.api.http;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.json.MessageHeaders;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Typed, validating access to the fields of one JSON object in a request. Values remain slices of
 * the body, so that they can be stored byte for byte. An invalid field causes a 400 with its path:
 * {@code operations[3].key is missing}. A {@code null} field counts as absent, except for {@link
 * #raw}.
 */
public final class Fields {
  private static final int FIELDS_MAX = 64;

  /** The most digits before and after a number's decimal point: enough for every double. */
  private static final int DIGITS_MAX = 350;

  private final Map<String, Value> values = new LinkedHashMap<>();
  private final String prefix;

  /**
   * One field's JSON text, whether a handler has read it, and the nested objects parsed from it.
   */
  private static final class Value {
    final Slice json;
    boolean read;
    List<Fields> objects = List.of();

    Value(Slice json, boolean read) {
      this.json = json;
      this.read = read;
    }

    boolean isNull() {
      return json.array()[json.offset()] == 'n';
    }
  }

  private Fields(Slice object, String place) {
    this.prefix = place.isEmpty() ? "" : place + ".";
    var what = place.isEmpty() ? "the body" : place;
    var scan = new BodyScan(object);
    if (scan.kind() != Kind.OBJECT) {
      throw HttpProblem.badRequest(what + " must be an object");
    }
    scan.open();
    for (var name = scan.nextName(); name != null; name = scan.nextName()) {
      values.put(name, new Value(scan.raw(), false));
      if (values.size() > FIELDS_MAX) {
        throw HttpProblem.badRequest(what + " has more than " + FIELDS_MAX + " fields");
      }
    }
  }

  /** Reads a body that is one object; an empty body has no fields. */
  public static Fields of(byte[] body) {
    return new Fields(body.length == 0 ? Slice.utf8("{}") : BodyScan.whole(body), "");
  }

  /** Reads a body with the field {@code operations}; a bare array is taken as that field. */
  public static Fields ofBatch(byte[] body) {
    var whole = BodyScan.whole(body);
    if (new BodyScan(whole).kind() != Kind.ARRAY) {
      return new Fields(whole, "");
    }
    return of("operations", whole);
  }

  /** An object of one field. */
  public static Fields of(String name, Slice value) {
    var fields = of(new byte[0]);
    fields.values.put(name, new Value(value, true));
    return fields;
  }

  /** Adds a string from the path or the query; null counts as absent. */
  public Fields with(String name, String text) {
    values.put(name, new Value(Slice.of(Json.bytes(text)), true));
    return this;
  }

  public Set<String> names() {
    return values.keySet();
  }

  /** Whether a field names a tenant, which only the request's identity may do. */
  public boolean namesTenant() {
    return Stream.of("tenant", "tenantId", "tenant_id", "_tenant").anyMatch(values::containsKey);
  }

  /** Refuses a body that {@link #namesTenant}. */
  public Fields withoutTenant() {
    if (namesTenant()) {
      throw wrong("tenant", "can't be set in the body; it comes from the request's identity");
    }
    return this;
  }

  /** Refuses every other field: an operation that destroys data ignores nothing. */
  public Fields only(List<String> known) {
    for (var name : values.keySet()) {
      if (has(name) && !known.contains(name)) {
        throw wrong(
            Utf8.storable(name, Limits.NAME_BYTES_MAX),
            "is unknown; this operation takes " + String.join(", ", known));
      }
    }
    return this;
  }

  public boolean has(String name) {
    return raw(name) != null && new BodyScan(raw(name)).kind() != Kind.NULL;
  }

  /** Refuses a body without this field. */
  public Fields require(String name) {
    if (!has(name)) {
      throw wrong(name, "is missing");
    }
    return this;
  }

  /** The JSON text of a field; null when there is no such field. */
  public Slice raw(String name) {
    var value = values.get(name);
    if (value == null) {
      return null;
    }
    value.read = true;
    return value.json;
  }

  /** The names of the non-null fields that have not been read. */
  public Stream<String> unread() {
    return values.entrySet().stream()
        .filter(field -> !field.getValue().read && !field.getValue().isNull())
        .map(Map.Entry::getKey);
  }

  /** Reports the {@link #unread} fields, also of nested objects, and releases those objects. */
  public void reportUnread(IgnoredFields ignored) {
    values.forEach((name, value) -> {
      if (!value.read && !value.isNull()) {
        ignored.add(prefix, name);
      }
      value.objects.forEach(object -> object.reportUnread(ignored));
      value.objects = List.of();
    });
  }

  private List<Fields> nested(String name, List<Fields> objects) {
    if (!objects.isEmpty()) {
      values.get(name).objects = objects;
    }
    return objects;
  }

  /** The headers of the message that these fields describe, as they are stored; null for none. */
  public Slice headers() {
    return MessageHeaders.of(
        raw("headers"),
        raw(TraceContext.PARENT),
        raw(TraceContext.STATE),
        null,
        problem -> wrong("headers", problem));
  }

  /** A required, non-empty string. */
  public String text(String name, int bytesMax) {
    var text = require(name).textOr("", name, bytesMax);
    if (text.isEmpty()) {
      throw wrong(name, "is empty");
    }
    return text;
  }

  /** An optional string that PostgreSQL can store. */
  public String textOr(String absent, String name, int bytesMax) {
    return has(name) ? asText(raw(name), name, bytesMax) : absent;
  }

  /** The name of a queue or partition that the request may create. */
  public String name(String name) {
    return Names.checked(text(name, Limits.NAME_BYTES_MAX), place(name));
  }

  private String asText(Slice value, String name, int bytesMax) {
    var text = scan(value, name, Kind.STRING, "a string").text(null);
    int bytes = Utf8.encodedLength(text);
    if (bytes < 0 || text.indexOf('\0') >= 0) {
      throw wrong(name, "holds U+0000 or a lone surrogate");
    }
    if (bytes > bytesMax) {
      throw wrong(name, "is %d UTF-8 bytes long; the limit is %d bytes".formatted(bytes, bytesMax));
    }
    return text;
  }

  public boolean flagOr(boolean absent, String name) {
    return has(name)
        ? scan(raw(name), name, Kind.BOOLEAN, "true or false").raw().text().equals("true")
        : absent;
  }

  /** A number; null when the field is absent. */
  public BigDecimal number(String name) {
    var number = has(name) ? numberOf(raw(name)) : null;
    if (number == null && has(name)) {
      throw wrong(name, "must be a number of at most " + DIGITS_MAX + " digits");
    }
    return number;
  }

  /** A number, truncated to an integer and clamped. */
  public long clampedOr(long absent, String name, long min, long max) {
    return has(name) ? Math.clamp((long) number(name).doubleValue(), min, max) : absent;
  }

  /** A non-negative integer, clamped; any other number is refused. */
  public long countOr(long absent, String name, long min, long max) {
    var number = number(name);
    if (number == null) {
      return absent;
    }
    if (number.signum() < 0 || number.stripTrailingZeros().scale() > 0) {
      throw wrong(name, "must be a whole number of 0 or more");
    }
    return Math.max(min, number.min(BigDecimal.valueOf(max)).longValue());
  }

  /** Parses JSON text as a number; null for another type, or a number with too many digits. */
  public static BigDecimal numberOf(Slice json) {
    try {
      var number = json.length() > 2 * DIGITS_MAX + 2 ? null : new BigDecimal(json.text());
      return number != null && isCountable(number) ? number : null;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  public static boolean isCountable(BigDecimal number) {
    return number.scale() <= DIGITS_MAX && (long) number.precision() - number.scale() <= DIGITS_MAX;
  }

  /** An object; null when the field is absent. */
  public Fields object(String name) {
    return has(name) ? nested(name, List.of(new Fields(raw(name), place(name)))).getFirst() : null;
  }

  /** An array of objects; empty when the field is absent. */
  public List<Fields> objects(String name, int countMax) {
    return nested(
        name, list(name, countMax, (value, element) -> new Fields(value, place(element))));
  }

  /** An array of strings; empty when the field is absent. */
  public List<String> texts(String name, int countMax, int bytesMax) {
    return list(name, countMax, (value, element) -> asText(value, element, bytesMax));
  }

  private <T> List<T> list(String name, int countMax, BiFunction<Slice, String, T> element) {
    var elements = new ArrayList<T>();
    if (has(name)) {
      var scan = scan(raw(name), name, Kind.ARRAY, "an array");
      scan.open();
      while (scan.nextElement()) {
        if (elements.size() == countMax) {
          throw wrong(name, "holds more than " + countMax + " elements");
        }
        elements.add(element.apply(scan.raw(), name + "[" + elements.size() + "]"));
      }
    }
    return elements;
  }

  private BodyScan scan(Slice value, String name, Kind kind, String inWords) {
    var scan = new BodyScan(value);
    if (scan.kind() != kind) {
      throw wrong(name, "must be " + inWords);
    }
    return scan;
  }

  public String place(String name) {
    return prefix + name;
  }

  public HttpProblem wrong(String name, String problem) {
    return HttpProblem.badRequest(place(name) + " " + problem).about(place(name));
  }
}
