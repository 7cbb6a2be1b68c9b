package dev.queencell.client.internal.json;

import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Set;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads a payload, and refuses an object that has none of its type's properties. A mapper that
 * ignores unknown properties would turn a job of another type into one of defaults.
 */
public final class PayloadReader extends DeserializationProblemHandler {
  /** By the object that lacks them, since nested objects report theirs too. */
  private final IdentityHashMap<Object, Set<String>> unknownNames = new IdentityHashMap<>(2);

  private PayloadReader() {}

  public static Object read(JsonMapper mapper, JavaType type, byte[] json) throws IOException {
    var reader = new PayloadReader();
    // Before 3.2, Jackson counts a missing field as null, so a new one would fail all waiting jobs.
    var lenient =
        mapper.readerFor(type).without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
    Object value = lenient.withHandler(reader).readValue(json);
    var unknown = reader.unknownNames.get(value);
    // A property that has only a getter is unknown to the reader, and known to the writer.
    if (unknown != null
        && unknown.containsAll(mapper.readTree(json).propertyNames())
        && Collections.disjoint(unknown, mapper.valueToTree(value).propertyNames())) {
      throw new IOException(
          "the payload is no %s, since it has none of that type's properties"
              .formatted(type.getRawClass().getSimpleName()));
    }
    return value;
  }

  @Override
  public boolean handleUnknownProperty(
      DeserializationContext context,
      JsonParser parser,
      ValueDeserializer<?> deserializer,
      Object owner,
      String name) {
    unknownNames.computeIfAbsent(owner, _ -> new HashSet<>()).add(name);
    return false;
  }
}
