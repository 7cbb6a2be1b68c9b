package dev.queencell.client;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The one JSON mapper of the library. */
final class Json {
  static final JsonMapper MAPPER = JsonMapper.builder().build();

  private Json() {}

  /** An answer as a tree; text that is no JSON is a {@link BadAnswer} to the named request. */
  static JsonNode tree(String request, byte[] answer) {
    try {
      return MAPPER.readTree(answer);
    } catch (JacksonException e) {
      throw BadAnswer.of(request, e.getOriginalMessage());
    }
  }
}
