package dev.queencell.state.http;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.http.server.HttpServer;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Refusal;
import io.javalin.http.Context;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * The fields of one request body. Every read has a bound and answers either a clean value or a
 * refusal that names the field and what it takes. JSON null counts as absent.
 */
final class Fields {
  private static final int NAME_CHARS_MAX = 200;
  private static final int EMAIL_BYTES_MAX = 254;
  private static final int SECRET_CHARS_MAX = 4096;
  private static final int URL_CHARS_MAX = 300;
  private static final int ECHOED_CHARS_MAX = 80;
  static final long BODY_BYTES_MAX = 1024 * 1024;

  private static final Pattern SLUG = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");
  private static final Pattern KEY_HASH = Pattern.compile("[0-9a-f]{64}");
  private static final Pattern EMAIL = Pattern.compile("[^@\\s\\p{Cntrl}]+@[^@\\s\\p{Cntrl}]+");
  private static final Pattern VISIBLE = Pattern.compile("[\\x21-\\x7e]+");
  private static final Pattern KEY_TEXT = Pattern.compile("qk_[\\w-]+");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

  private final ObjectNode body;

  private Fields(ObjectNode body) {
    this.body = body;
  }

  /**
   * Reads the body of a call.
   *
   * @throws HttpProblem 413 over the cap, 400 when it is not one JSON object
   */
  static Fields of(Context ctx) {
    return new Fields(object(HttpServer.body(ctx, BODY_BYTES_MAX)));
  }

  /** Reads a body, in the control plane's words. */
  static ObjectNode object(byte[] bytes) {
    try {
      return Json.readObject(bytes);
    } catch (HttpProblem e) {
      throw Refusal.invalid(e.getMessage());
    }
  }

  /** A slug, trimmed and lower-cased; required. */
  String slug(String name) {
    return required(slugOr(name, null), name, "a DNS label of 1 to 63 characters");
  }

  String slugOr(String name, String fallback) {
    var text = raw(name);
    return text == null ? fallback : checkSlug(name, text);
  }

  /** A slug that comes from elsewhere than the body, such as the path. */
  static String checkSlug(String name, String text) {
    var slug = text.strip().toLowerCase(Locale.ROOT);
    if (!SLUG.matcher(slug).matches()) {
      throw Refusal.invalid(
          "%s is %s; it takes a DNS label: 1 to 63 of a-z, 0-9 and '-', no '-' at either end"
              .formatted(name, quoted(text)));
    }
    return slug;
  }

  /** A slug or an id, or null when absent. */
  String reference(String name) {
    var text = raw(name);
    return text == null ? null : checkReference(name, text);
  }

  static String checkReference(String name, String text) {
    return Ids.isUuid(text) ? text : checkSlug(name, text);
  }

  /** What the creation of a cluster asks for. */
  Clusters.Creation creation(String tenantSlug, String slug) {
    var cell = reference("cell");
    return new Clusters.Creation(
        tenantSlug,
        nameOr("tenant_name", null),
        slug,
        nameOr("plan", null),
        // Callers use either of the two names.
        cell == null ? reference("cell_id") : cell);
  }

  /** What a key may do, at least one thing. */
  List<String> scopes() {
    return required(
        choices("scopes", Keys.SCOPES),
        "scopes",
        "at least one of " + String.join(", ", Keys.SCOPES));
  }

  /** A text for people, trimmed, without control characters. */
  String nameOr(String name, String fallback) {
    var text = raw(name);
    if (text == null) {
      return fallback;
    }
    var trimmed = text.strip();
    if (trimmed.isEmpty() || trimmed.length() > NAME_CHARS_MAX || CONTROL.matcher(trimmed).find()) {
      throw Refusal.invalid(
          "%s is empty, longer than %d characters or holds a control character"
              .formatted(name, NAME_CHARS_MAX));
    }
    return trimmed;
  }

  String name(String name) {
    return required(
        nameOr(name, null), name, "a text of 1 to %d characters".formatted(NAME_CHARS_MAX));
  }

  /** An address, lower-cased; null when absent. */
  String email(String name) {
    var text = raw(name);
    if (text == null) {
      return null;
    }
    var email = text.strip().toLowerCase(Locale.ROOT);
    if (email.getBytes(StandardCharsets.UTF_8).length > EMAIL_BYTES_MAX
        || !EMAIL.matcher(email).matches()) {
      throw Refusal.invalid(
          "%s is not an email address of at most %d bytes".formatted(name, EMAIL_BYTES_MAX));
    }
    return email;
  }

  String requiredEmail(String name) {
    return required(email(name), name, "an address");
  }

  /** Any text, such as a password, whose rule lives elsewhere; null when absent. */
  String secretText(String name) {
    var text = raw(name);
    if (text != null && text.length() > SECRET_CHARS_MAX) {
      throw Refusal.invalid("%s is longer than %d characters".formatted(name, SECRET_CHARS_MAX));
    }
    return text;
  }

  /** A secret that travels in a header: visible ASCII; null when absent. */
  String headerSecret(String name) {
    var text = secretText(name);
    if (text != null && !VISIBLE.matcher(text).matches()) {
      throw Refusal.invalid(name + " takes visible ASCII characters without spaces");
    }
    return text;
  }

  /** One of a closed choice; null when absent. */
  String choice(String name, List<String> accepted) {
    var text = raw(name);
    if (text == null || accepted.contains(text)) {
      return text;
    }
    throw Refusal.invalid(
        "%s is %s; it takes one of %s".formatted(name, quoted(text), String.join(", ", accepted)));
  }

  String requiredChoice(String name, List<String> accepted) {
    return required(choice(name, accepted), name, "one of " + String.join(", ", accepted));
  }

  UUID uuid(String name) {
    return required(uuidOrNull(name), name, "a UUID");
  }

  UUID uuidOrNull(String name) {
    var text = raw(name);
    return text == null ? null : checkUuid(name, text);
  }

  static UUID checkUuid(String name, String text) {
    if (!Ids.isUuid(text)) {
      throw Refusal.invalid("%s is %s; it takes a UUID".formatted(name, quoted(text)));
    }
    return UUID.fromString(text);
  }

  /** Hex SHA-256 of a key; null when absent. */
  String keyHashOrNull(String name) {
    var text = raw(name);
    return text == null ? null : checkKeyHash(name, text);
  }

  static String checkKeyHash(String name, String text) {
    if (!KEY_HASH.matcher(text).matches()) {
      throw Refusal.invalid(name + " takes 64 lower-case hex digits: the SHA-256 of the key");
    }
    return text;
  }

  /** A broker's address: {@code http://host:port}, nothing behind it. */
  String baseUrl(String name) {
    return checkBaseUrl(name, required(raw(name), name, "an address like http://127.0.0.1:6632"));
  }

  static String checkBaseUrl(String name, String text) {
    try {
      var url = new URI(text.strip());
      if (text.length() <= URL_CHARS_MAX && isBareHttp(url)) {
        int port = url.getPort() < 0 ? 80 : url.getPort();
        return "http://%s:%d".formatted(url.getHost().toLowerCase(Locale.ROOT), port);
      }
    } catch (URISyntaxException e) {
      // Falls through to the one message for every unusable address.
    }
    throw Refusal.invalid(
        "%s is %s; it takes an address like http://127.0.0.1:6632".formatted(name, quoted(text)));
  }

  /** A list of texts from a closed choice, at least one; null when absent. */
  List<String> choices(String name, List<String> accepted) {
    var texts = texts(name, accepted.size());
    if (texts == null) {
      return null;
    }
    for (int i = 0; i < texts.size(); i++) {
      if (!accepted.contains(texts.get(i))) {
        throw Refusal.invalid(
            "%s[%d] is %s; it takes one of %s"
                .formatted(name, i, quoted(texts.get(i)), String.join(", ", accepted)));
      }
    }
    if (texts.isEmpty()) {
      throw Refusal.invalid(
          "%s is empty; it takes at least one of %s".formatted(name, String.join(", ", accepted)));
    }
    return texts.stream().distinct().toList();
  }

  /** A list of at most {@code max} texts; null when absent. */
  List<String> texts(String name, int max) {
    var node = body.get(name);
    if (node == null || node.isNull()) {
      return null;
    }
    if (!node.isArray() || node.size() > max) {
      throw Refusal.invalid("%s takes a list of at most %d texts".formatted(name, max));
    }
    var texts = new ArrayList<String>(node.size());
    for (int i = 0; i < node.size(); i++) {
      if (!node.get(i).isString()) {
        throw Refusal.invalid("%s[%d] is not a text".formatted(name, i));
      }
      texts.add(node.get(i).stringValue());
    }
    return texts;
  }

  /**
   * A required list of at most {@code max} texts, each checked under its own name.
   *
   * @param what they are, in words
   */
  <T> List<T> list(String name, int max, String what, BiFunction<String, String, T> check) {
    var texts = required(texts(name, max), name, "a list of at most %d %s".formatted(max, what));
    return IntStream.range(0, texts.size())
        .mapToObj(i -> check.apply("%s[%d]".formatted(name, i), texts.get(i)))
        .toList();
  }

  /** A required list of at most {@code max} objects, each read by itself. */
  <T> List<T> each(String name, int max, Function<Fields, T> reader) {
    var node = body.get(name);
    if (node == null || !node.isArray() || node.size() > max) {
      throw Refusal.invalid("%s takes a list of at most %d objects".formatted(name, max));
    }
    var list = new ArrayList<T>(node.size());
    for (int i = 0; i < node.size(); i++) {
      if (!(node.get(i) instanceof ObjectNode object)) {
        throw Refusal.invalid("%s[%d] is not an object".formatted(name, i));
      }
      try {
        list.add(reader.apply(new Fields(object)));
      } catch (HttpProblem e) {
        throw Refusal.invalid("%s[%d].%s".formatted(name, i, e.getMessage()));
      }
    }
    return list;
  }

  /** A required whole number. */
  long number(String name, long min, long max) {
    return required(
        numberOr(name, null, min, max), name, "a whole number from %d to %d".formatted(min, max));
  }

  /** A whole number, or the fallback when absent. */
  Long numberOr(String name, Long fallback, long min, long max) {
    var node = body.get(name);
    if (node == null || node.isNull()) {
      return fallback;
    }
    if (node.isIntegralNumber() && node.canConvertToLong()) {
      long number = node.longValue();
      if (number >= min && number <= max) {
        return number;
      }
    }
    throw Refusal.invalid("%s takes a whole number from %d to %d".formatted(name, min, max));
  }

  /** True when the field is there, be it null. */
  boolean has(String name) {
    return body.has(name);
  }

  /** True or false, or the fallback when absent or null. */
  Boolean flagOr(String name, Boolean fallback) {
    var node = body.get(name);
    if (node == null || node.isNull()) {
      return fallback;
    }
    if (!node.isBoolean()) {
      throw Refusal.invalid(name + " takes true or false");
    }
    return node.booleanValue();
  }

  /** A required text as it is, at most so many characters. */
  String text(String name, int charsMax) {
    var text = raw(name);
    boolean usable = text != null && !text.isEmpty() && text.length() <= charsMax;
    return required(usable ? text : null, name, "a text of 1 to %d characters".formatted(charsMax));
  }

  /** The field as overrides; null when absent. */
  ObjectNode overrides(String name) {
    var node = body.get(name);
    if (node == null || node.isNull()) {
      return null;
    }
    if (node instanceof ObjectNode object) {
      return LimitOverrides.check(name + ".", object);
    }
    throw Refusal.invalid(name + " takes an object of limits");
  }

  private static boolean isBareHttp(URI url) {
    return "http".equalsIgnoreCase(url.getScheme())
        && url.getHost() != null
        && url.getRawQuery() == null
        && url.getRawFragment() == null
        && url.getRawUserInfo() == null
        && (url.getRawPath().isEmpty() || url.getRawPath().equals("/"));
  }

  private String raw(String name) {
    var node = body.get(name);
    if (node == null || node.isNull()) {
      return null;
    }
    if (!node.isString()) {
      throw Refusal.invalid(name + " is not a text");
    }
    var text = node.stringValue();
    if (text.indexOf('\0') >= 0) {
      throw Refusal.invalid(name + " holds a NUL character");
    }
    return text;
  }

  /**
   * Refuses null.
   *
   * @param takes what the field takes, in words
   */
  static <T> T required(T value, String name, String takes) {
    if (value == null) {
      throw Refusal.invalid("%s is missing; it takes %s".formatted(name, takes));
    }
    return value;
  }

  /** A calendar month of the query. */
  static YearMonth checkMonth(String text) {
    try {
      return YearMonth.parse(text);
    } catch (DateTimeException e) {
      throw Refusal.invalid("month takes a calendar month like 2026-11");
    }
  }

  private static String quoted(String text) {
    return "'" + cut(text) + "'";
  }

  /** Echoed input stays one short line, and a key that went astray stays its owner's secret. */
  static String cut(String text) {
    var line = KEY_TEXT.matcher(CONTROL.matcher(text).replaceAll("?")).replaceAll("qk_…");
    return line.length() <= ECHOED_CHARS_MAX ? line : line.substring(0, ECHOED_CHARS_MAX) + "…";
  }
}
