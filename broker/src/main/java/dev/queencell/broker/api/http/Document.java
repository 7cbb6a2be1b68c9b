package dev.queencell.broker.api.http;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/**
 * Builder of a JSON object for a response that has no record type. Fields keep their insertion
 * order. Jackson serialises the values: nulls, ids, records, lists, and instants in the format of
 * {@link Times}.
 */
public final class Document {
  private static final JsonFormat.Value TIME =
      JsonFormat.Value.forPattern(Times.PATTERN).withTimeZone(TimeZone.getTimeZone("UTC"));
  private static final JsonMapper MAPPER =
      Json.mapper()
          .rebuild()
          .withConfigOverride(Instant.class, instants -> instants.setFormat(TIME))
          .build();

  /** The estimated size of a name with a small value. */
  private static final long FIELD_BYTES = 64;

  @JsonValue private final Map<String, Object> fields = new LinkedHashMap<>();
  private int status = 200;

  public static Document of(String name, Object value) {
    return new Document().put(name, value);
  }

  /** Starts the response to a successful change: {@code "success":true}. */
  public static Document success() {
    return of("success", true);
  }

  /** Starts the response to a refused change: {@code "success":false}. */
  public static Document failure(int status) {
    return of("success", false).withStatus(status);
  }

  public Document put(String name, Object value) {
    fields.put(name, value);
    return this;
  }

  /** Adds a field that is left out when it has no value. */
  public Document putUnlessNull(String name, Object value) {
    return value == null ? this : put(name, value);
  }

  public Document putAll(Document more) {
    fields.putAll(more.fields);
    return this;
  }

  /** Adds an array with one element for each row. */
  public <T> Document rows(String name, Collection<T> rows, Function<T, ?> element) {
    return put(name, rows.stream().map(element).toList());
  }

  /** Adds an array with one element for each entry. */
  public <K, V> Document rows(String name, Map<K, V> rows, BiFunction<K, V, ?> element) {
    return rows(name, rows.entrySet(), row -> element.apply(row.getKey(), row.getValue()));
  }

  /** Sets the HTTP status of the response. */
  public Document withStatus(int status) {
    this.status = status;
    return this;
  }

  Stream<Map.Entry<String, Object>> entries() {
    return fields.entrySet().stream();
  }

  int status() {
    return status;
  }

  public static byte[] bytes(Object value) {
    return MAPPER.writeValueAsBytes(value);
  }

  /** Serialises the document, copying each {@link Slice} byte for byte as a JSON payload. */
  public JsonOut withPayloads() {
    return write(new JsonOut(Math.toIntExact(expectedBytes(this))), this);
  }

  /** Errs on the large side, since growing a buffer briefly takes three times its size. */
  static long expectedBytes(Object value) {
    return FIELD_BYTES
        + switch (value) {
          case Slice payload -> payload.length();
          case String text -> text.length();
          case Document document ->
              document.fields.values().stream().mapToLong(Document::expectedBytes).sum();
          case List<?> elements -> elements.stream().mapToLong(Document::expectedBytes).sum();
          case null, default -> 0;
        };
  }

  /** Writes the fields into an object that is already open. */
  JsonOut writeFields(JsonOut out) {
    fields.forEach((name, field) -> write(out.comma().string(name).raw(':'), field));
    return out;
  }

  static JsonOut write(JsonOut out, Object value) {
    return switch (value) {
      case Slice payload -> out.raw(payload);
      case String text -> out.string(text);
      case Document document -> document.writeFields(out.raw('{')).raw('}');
      case List<?> elements -> {
        out.raw('[');
        elements.forEach(element -> write(out.comma(), element));
        yield out.raw(']');
      }
      case null, default -> out.raw(bytes(value));
    };
  }
}
