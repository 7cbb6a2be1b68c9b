package dev.queencell.client;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The JSON of requests and responses. Payloads have {@linkplain Payloads their own mapper}. */
final class Json {
  static final JsonMapper MAPPER = builder().build();

  private Json() {}

  /** A response leaves out a number or a flag that has its default. */
  static JsonMapper.Builder builder() {
    return JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
  }

  /** Parses a response as a tree; invalid JSON is a {@link BadResponse} to the named request. */
  static JsonNode tree(String request, byte[] response) {
    try {
      return MAPPER.readTree(response);
    } catch (JacksonException e) {
      throw badResponse(request, e);
    }
  }

  static RuntimeException badResponse(String request, JacksonException e) {
    return BadResponse.of(request, e.getOriginalMessage());
  }

  static byte[] bytes(Object value) {
    try {
      return MAPPER.writeValueAsBytes(value);
    } catch (JacksonException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
