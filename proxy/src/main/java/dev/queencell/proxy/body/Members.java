package dev.queencell.proxy.body;

import dev.queencell.http.Json;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ObjectNode;

/**
 * Picks a few members out of a JSON object and skips all others, so that no tree of the whole body
 * is built: a tree takes up to thirty times the bytes of its text.
 */
public final class Members {
  /** The object and the objects directly in it. */
  private static final int DEPTH_MAX = 2;

  private static final ObjectReader SCALAR =
      Json.mapper()
          .readerFor(JsonNode.class)
          .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private Members() {}

  /**
   * The members of these names, without lists. Of a repeated name the last one counts.
   *
   * @return an empty object when the body is no JSON object
   */
  public static ObjectNode pick(byte[] body, Set<String> names) {
    try (var parser = Json.mapper().createParser(body)) {
      return parser.nextToken() == JsonToken.START_OBJECT ? pick(parser, names, 1) : Json.object();
    } catch (JacksonException e) {
      return Json.object();
    }
  }

  private static ObjectNode pick(JsonParser parser, Set<String> names, int depth) {
    var picked = Json.object();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = parser.currentName();
      var token = parser.nextToken();
      if (!names.contains(name)) {
        parser.skipChildren();
      } else if (token.isScalarValue()) {
        picked.set(name, SCALAR.<JsonNode>readValue(parser));
      } else if (token == JsonToken.START_OBJECT && depth < DEPTH_MAX) {
        picked.set(name, pick(parser, names, depth + 1));
      } else {
        picked.remove(name);
        parser.skipChildren();
      }
    }
    return picked;
  }
}
