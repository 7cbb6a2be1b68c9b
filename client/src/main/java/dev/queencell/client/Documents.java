package dev.queencell.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Makes API calls whose JSON bodies are mapped from and to maps and records. A {@code byte[]} in
 * them is the text of one JSON value, which is sent and received byte for byte. Thread-safe.
 */
final class Documents {
  private static final String BODY = "body";
  private static final JsonMapper MAPPER =
      Json.builder()
          .addModule(
              new SimpleModule()
                  .addSerializer(byte[].class, new RawOut())
                  .addDeserializer(byte[].class, new RawIn()))
          .build();

  /**
   * Sends one request, which the server may hold for {@code waitMs}, and returns the response body.
   */
  interface Sender {
    byte[] send(String method, String path, byte[] body, long waitMs);
  }

  private final Sender sender;

  Documents(Sender sender) {
    this.sender = sender;
  }

  <T> T post(String path, Object request, Class<T> type) {
    return call("POST", path, request, 0, type);
  }

  <T> T get(String path, Class<T> type) {
    return call("GET", path, null, 0, type);
  }

  <T> T delete(String path, Class<T> type) {
    return call("DELETE", path, null, 0, type);
  }

  <T> T call(String method, String path, Object request, long waitMs, Class<T> type) {
    return read(
        path, sender.send(method, path, request == null ? null : write(request), waitMs), type);
  }

  static byte[] write(Object value) {
    try {
      return MAPPER.writeValueAsBytes(value);
    } catch (JacksonException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  static <T> T read(String request, byte[] body, Class<T> type) {
    try {
      return MAPPER.readerFor(type).withAttribute(BODY, body).readValue(body);
    } catch (JacksonException e) {
      throw Json.badResponse(request, e);
    }
  }

  /** The fields with one more; null leaves that field out. */
  static Map<String, Object> with(Map<String, Object> fields, String name, Object value) {
    var changed = new LinkedHashMap<>(fields);
    changed.compute(name, (key, before) -> value);
    return changed;
  }

  private static final class RawOut extends ValueSerializer<byte[]> {
    @Override
    public void serialize(byte[] value, JsonGenerator out, SerializationContext context) {
      out.writeRawValue(new String(value, StandardCharsets.UTF_8));
    }
  }

  private static final class RawIn extends ValueDeserializer<byte[]> {
    @Override
    public byte[] deserialize(JsonParser parser, DeserializationContext context) {
      int start = (int) parser.currentTokenLocation().getByteOffset();
      parser.skipChildren();
      parser.finishToken();
      int end = (int) parser.currentLocation().getByteOffset();
      return Arrays.copyOfRange((byte[]) context.getAttribute(BODY), start, end);
    }

    @Override
    public byte[] getNullValue(DeserializationContext context) {
      return JsonBytes.ascii("null");
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return null;
    }
  }
}
