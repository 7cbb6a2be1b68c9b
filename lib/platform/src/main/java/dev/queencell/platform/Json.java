package dev.queencell.platform;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The shared Jackson mappers and methods for JSON documents that are read as a tree: settings,
 * control-plane calls, status pages. Message payloads never pass through it; the broker slices
 * those out of the request bytes.
 *
 * <p>Thread-safe.
 */
public final class Json {
  private static final int SMALL_TOKENS_MAX = 10_000;

  private static final JsonMapper MAPPER = JsonMapper.builder().build();

  private static final JsonMapper SNAKE_CASE =
      MAPPER
          .rebuild()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .build();

  private Json() {}

  /** The shared mapper, for the rare caller that needs streaming or records. */
  public static JsonMapper mapper() {
    return MAPPER;
  }

  /** For records whose fields have the names of columns: {@code tenantId} is {@code tenant_id}. */
  public static JsonMapper snakeCase() {
    return SNAKE_CASE;
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  public static byte[] bytes(Object value) {
    return MAPPER.writeValueAsBytes(value);
  }

  /** The document for people to read, without a line end. */
  public static String indented(Object value) {
    return MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(value);
  }

  /**
   * Reads a request body that must be one JSON object; an empty body reads as an empty object.
   *
   * @throws HttpProblem 400 when it is anything else
   */
  public static ObjectNode readObject(byte[] body) {
    if (body.length == 0) {
      return object();
    }
    JsonNode node;
    try {
      node = MAPPER.readTree(body);
    } catch (JacksonException e) {
      throw refusal(e);
    }
    if (node instanceof ObjectNode object) {
      return object;
    }
    throw HttpProblem.badRequest("bad body: expected a JSON object");
  }

  /** The parser's own text speaks of its settings; where it stopped is what helps. */
  public static HttpProblem refusal(JacksonException e) {
    long at = e.getLocation() == null ? 0 : e.getLocation().getByteOffset();
    return HttpProblem.badRequest("bad body: not valid JSON at byte " + Math.max(0, at));
  }

  /**
   * Like {@link #readObject}, for a tree that a request keeps while it waits. A tree takes up to
   * thirty times the bytes of its text, so the tokens are counted before it is built.
   *
   * @throws HttpProblem 413 when the body has more names, values and brackets than any call needs
   */
  public static ObjectNode readSmallObject(byte[] body) {
    if (body.length > SMALL_TOKENS_MAX && hasManyTokens(body)) {
      throw new HttpProblem(
          413, "body has more than " + SMALL_TOKENS_MAX + " JSON tokens", "payload_too_large");
    }
    return readObject(body);
  }

  private static boolean hasManyTokens(byte[] body) {
    try (var parser = MAPPER.createParser(body)) {
      int tokens = 0;
      while (tokens <= SMALL_TOKENS_MAX && parser.nextToken() != null) {
        tokens++;
      }
      return tokens > SMALL_TOKENS_MAX;
    } catch (JacksonException e) {
      // Building the tree fails at the same place, and reports where.
      return false;
    }
  }

  /** Reads a body leniently: anything but a JSON object reads as an empty object. */
  public static ObjectNode readObjectOrEmpty(byte[] body) {
    try {
      return readObject(body);
    } catch (HttpProblem e) {
      return object();
    }
  }
}
