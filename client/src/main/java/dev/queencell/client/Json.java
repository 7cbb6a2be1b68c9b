package dev.queencell.client;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import java.io.IOException;

/**
 * The JSON mappers of the library. They are Jackson 2, unlike the services': Spring Boot 3 sets the
 * version of Jackson's annotations to one on which Jackson 3 can't start.
 */
final class Json {
  static final JsonMapper MAPPER = builder().build();

  /**
   * For payloads, where an enum is its name: stored messages outlive a changed {@code toString}.
   */
  static final JsonMapper PAYLOADS =
      plain()
          .addModule(ExactNumbers.module())
          .disable(
              DeserializationFeature.ACCEPT_FLOAT_AS_INT,
              DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
          .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
          .build();

  private Json() {}

  /**
   * For requests and responses. An enum among options is written as its {@code toString}, the
   * option's value on the wire.
   */
  static JsonMapper.Builder builder() {
    return plain()
        .addModule(OptionValues.module())
        .enable(SerializationFeature.WRITE_ENUMS_USING_TO_STRING);
  }

  private static JsonMapper.Builder plain() {
    return JsonMapper.builder()
        .addModule(new JavaTimeModule())
        .disable(
            SerializationFeature.WRITE_DATES_AS_TIMESTAMPS,
            SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  }

  /** Parses a response as a tree; invalid JSON is a {@link BadResponse} to the named request. */
  static JsonNode tree(String request, byte[] response) {
    try {
      return MAPPER.readTree(response);
    } catch (IOException e) {
      throw badResponse(request, e);
    }
  }

  static RuntimeException badResponse(String request, IOException e) {
    return BadResponse.of(
        request, e instanceof JacksonException json ? json.getOriginalMessage() : e.getMessage());
  }

  static byte[] bytes(Object value) {
    try {
      return MAPPER.writeValueAsBytes(value);
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
