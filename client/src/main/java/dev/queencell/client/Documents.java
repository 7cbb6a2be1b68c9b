package dev.queencell.client;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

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
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  static <T> T read(String request, byte[] body, Class<T> type) {
    try {
      return MAPPER.readerFor(type).withAttribute(BODY, body).readValue(body);
    } catch (IOException e) {
      throw Json.badResponse(request, e);
    }
  }

  /** The fields with one more; null leaves that field out. */
  static Map<String, Object> with(Map<String, Object> fields, String name, Object value) {
    var changed = new LinkedHashMap<>(fields);
    changed.compute(name, (key, before) -> value);
    return changed;
  }

  private static final class RawOut extends JsonSerializer<byte[]> {
    @Override
    public void serialize(byte[] value, JsonGenerator out, SerializerProvider context)
        throws IOException {
      out.writeRawValue(new String(value, StandardCharsets.UTF_8));
    }
  }

  private static final class RawIn extends JsonDeserializer<byte[]> {
    @Override
    public byte[] deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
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
