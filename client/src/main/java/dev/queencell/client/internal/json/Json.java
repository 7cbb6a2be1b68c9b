package dev.queencell.client.internal.json;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Maps requests and responses from and to maps and records. A {@code byte[]} in them is the text of
 * one JSON value, which is sent and received byte for byte. Payloads have {@linkplain Payloads
 * their own mapper}.
 */
public final class Json {
  private static final String BODY = "body";

  public static final JsonMapper MAPPER =
      JsonMapper.builder()
          // A response leaves out an empty map, and a number or a flag that has its default.
          .withConfigOverride(
              Map.class, map -> map.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)))
          .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .addModule(
              new SimpleModule()
                  .addSerializer(byte[].class, new RawOut())
                  .addDeserializer(byte[].class, new RawIn()))
          .build();

  private Json() {}

  public static JsonNode tree(byte[] json) {
    return MAPPER.readTree(json);
  }

  public static <T> T read(byte[] json, Class<T> type) {
    return MAPPER.readerFor(type).withAttribute(BODY, json).readValue(json);
  }

  /** The exception for a response that does not have the documented format. */
  public static JacksonException malformed(String what) {
    return new StreamReadException(what);
  }

  public static byte[] bytes(Object value) {
    try {
      return MAPPER.writeValueAsBytes(value);
    } catch (JacksonException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** The fields with one more; null leaves that field out. */
  public static Map<String, Object> with(Map<String, Object> fields, String name, Object value) {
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
