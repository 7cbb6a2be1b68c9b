package dev.queencell.client;

import tools.jackson.databind.json.JsonMapper;

/** The one JSON mapper of the library. */
final class Json {
  static final JsonMapper MAPPER = JsonMapper.builder().build();

  private Json() {}
}
