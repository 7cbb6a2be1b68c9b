package dev.queencell.broker.http;

import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.json.Utf8;
import dev.queencell.platform.HttpProblem;
import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;

/**
 * The query string of a request, typed: a value that can't be read refuses the request. An empty
 * value counts as absent; of a repeated name the last one counts.
 */
public final class Query {
  private final Map<String, String> values = new HashMap<>();

  private Query() {}

  /**
   * Reads the query string of {@code ctx}.
   *
   * @throws HttpProblem 400 when it is no valid encoding of UTF-8 text
   */
  public static Query of(Context ctx) {
    return parse(ctx.req().getQueryString());
  }

  public static Query parse(String raw) {
    var query = new Query();
    if (raw == null) {
      return query;
    }
    int from = 0;
    while (from <= raw.length()) {
      int ampersand = raw.indexOf('&', from);
      int end = ampersand < 0 ? raw.length() : ampersand;
      int equals = raw.indexOf('=', from);
      if (equals > from && equals < end) {
        query.values.put(
            decode(raw.substring(from, equals)), decode(raw.substring(equals + 1, end)));
      }
      from = end + 1;
    }
    return query;
  }

  /** A text; null when it is absent or empty. */
  public String text(String name) {
    var value = values.get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /** A text to look for, checked by {@link Names#text}; null when it is absent or empty. */
  public String storable(String name) {
    return text(name) == null ? null : Names.text(text(name), name);
  }

  /**
   * A text that narrows a destructive call; null when it is absent. An empty text, as from an unset
   * variable, is refused: it must not mean everything.
   */
  public String narrowing(String name) {
    if ("".equals(values.get(name))) {
      throw HttpProblem.badRequest(
          "bad query: " + name + " is empty; give a value or leave it out");
    }
    return storable(name);
  }

  /** A text that may be empty; null when it is absent. */
  public String textOrEmpty(String name) {
    return values.get(name);
  }

  /** A whole number, clamped into an int. */
  public int integer(String name, int fallback) {
    var value = text(name);
    if (value == null) {
      return fallback;
    }
    try {
      return Math.clamp(Long.parseLong(value), Integer.MIN_VALUE, Integer.MAX_VALUE);
    } catch (NumberFormatException e) {
      throw HttpProblem.badRequest(
          "bad query: %s is '%s'; it takes a whole number".formatted(name, value));
    }
  }

  /** A switch, off when absent. */
  public boolean flag(String name) {
    return switch (text(name)) {
      case null -> false;
      case "true", "1" -> true;
      case "false", "0" -> false;
      case String other ->
          throw HttpProblem.badRequest(
              "bad query: %s is '%s'; it takes true or false".formatted(name, other));
    };
  }

  /**
   * Decodes a name or a value of a query or a form.
   *
   * @param badEscape makes the refusal of a percent sign, from its index
   */
  public static byte[] decode(
      byte[] form, int from, int end, IntFunction<RuntimeException> badEscape) {
    var bytes = new byte[end - from];
    int length = 0;
    int at = from;
    while (at < end) {
      byte b = form[at++];
      if (b == '%') {
        int high = at + 1 < end ? Character.digit(form[at], 16) : -1;
        int low = at + 1 < end ? Character.digit(form[at + 1], 16) : -1;
        if (high < 0 || low < 0) {
          throw badEscape.apply(at - 1);
        }
        bytes[length++] = (byte) (high << 4 | low);
        at += 2;
      } else {
        bytes[length++] = b == '+' ? (byte) ' ' : b;
      }
    }
    return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
  }

  private static String decode(String encoded) {
    if (encoded.indexOf('%') < 0 && encoded.indexOf('+') < 0) {
      return encoded;
    }
    var bytes = encoded.getBytes(StandardCharsets.UTF_8);
    var decoded =
        decode(
            bytes,
            0,
            bytes.length,
            _ -> HttpProblem.badRequest("bad query: '%s' has a bad escape".formatted(encoded)));
    if (Utf8.firstInvalid(decoded) >= 0) {
      throw HttpProblem.badRequest("bad query: '%s' is no UTF-8 text".formatted(encoded));
    }
    return new String(decoded, StandardCharsets.UTF_8);
  }

  /** The queues that the parameters {@code queue}, {@code namespace} and {@code task} select. */
  public Scope scope(UUID tenant) {
    return new Scope(tenant, text("queue"), text("namespace"), text("task"));
  }
}
