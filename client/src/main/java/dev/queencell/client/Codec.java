package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.json.PayloadReader;
import dev.queencell.client.internal.json.Payloads;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Turns values into payloads and back. A payload is one JSON value in UTF-8. Codecs are shared by
 * threads.
 *
 * @param <T> the type of the values
 */
public interface Codec<T extends @Nullable Object> {
  /** A text as a JSON string. A payload that is no string is read as its JSON text. */
  Codec<String> TEXT =
      of(
          text -> new JsonBytes(text.length() + 2).string(text).toArray(),
          json ->
              json[0] == '"'
                  ? Json.MAPPER.readValue(json, String.class)
                  : new String(json, StandardCharsets.UTF_8));

  /** A text that is JSON already. */
  Codec<String> JSON_TEXT =
      of(
          text -> text.getBytes(StandardCharsets.UTF_8),
          json -> new String(json, StandardCharsets.UTF_8));

  /** The payload's bytes as they are. */
  Codec<byte[]> JSON_BYTES = of(byte[]::clone, json -> json);

  byte[] encode(T value) throws IOException;

  T decode(byte[] json) throws IOException;

  /**
   * The encoding or the decoding function of a codec.
   *
   * @param <F> the input type
   * @param <R> the result type
   */
  @FunctionalInterface
  interface Conversion<F extends @Nullable Object, R extends @Nullable Object> {
    R apply(F from) throws IOException;
  }

  /** A codec of two functions, such as those of another JSON library. */
  static <T extends @Nullable Object> Codec<T> of(
      Conversion<T, byte[]> encoder, Conversion<byte[], T> decoder) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) throws IOException {
        return convert(encoder, value);
      }

      @Override
      public T decode(byte[] json) throws IOException {
        return convert(decoder, json);
      }
    };
  }

  private static <F extends @Nullable Object, R extends @Nullable Object> R convert(
      Conversion<F, R> conversion, F from) throws IOException {
    try {
      return conversion.apply(from);
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Records and beans through Jackson. Times are ISO-8601, and keep their offsets and zones.
   * Unknown fields are ignored, and missing ones keep their defaults. A number that its field can't
   * hold is an error. So is an object with only unknown fields, unless its type has {@code
   * JsonIgnoreProperties(ignoreUnknown = true)}.
   */
  static <T> Codec<T> json(Class<T> type) {
    return ofType(type);
  }

  /** The same for a generic type. */
  static <T extends @Nullable Object> Codec<T> json(TypeReference<T> type) {
    return ofType(type.getType());
  }

  /** The same for a type that is known only at run time. */
  static Codec<Object> json(Type type) {
    return ofType(type);
  }

  /** The same in the format of your own mapper. */
  static Codec<Object> json(JsonMapper mapper, Type type) {
    var resolved = mapper.constructType(type);
    return of(mapper::writeValueAsBytes, json -> PayloadReader.read(mapper, resolved, json));
  }

  @SuppressWarnings("unchecked") // the mapper returns values of the type that it is asked for
  private static <T extends @Nullable Object> Codec<T> ofType(Type type) {
    return (Codec<T>) json(Payloads.MAPPER, type);
  }
}
