package dev.queencell.broker.api.http;

import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.Scope;
import dev.queencell.platform.HttpProblem;
import io.javalin.http.Context;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Typed access to a request's query parameters. A value that can't be parsed causes a 400. An empty
 * value counts as absent unless a method says otherwise, and the last value of a repeated parameter
 * wins.
 */
public final class Query {
  private final Map<String, Parameter> values = new LinkedHashMap<>();

  private static final class Parameter {
    /** Null for a name without {@code =}, which has no effect. */
    final String value;

    boolean read;

    Parameter(String value) {
      this.value = value;
    }
  }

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
            decode(raw.substring(from, equals)),
            new Parameter(decode(raw.substring(equals + 1, end))));
      } else if (end > from && equals != from) {
        query.values.putIfAbsent(raw.substring(from, end), new Parameter(null));
      }
      from = end + 1;
    }
    return query;
  }

  /** A string; null when it is absent or empty. */
  public String text(String name) {
    var value = textOrEmpty(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /** A search string, checked by {@link Names#text}; null when it is absent or empty. */
  public String storable(String name) {
    var value = text(name);
    return value == null ? null : Names.text(value, name);
  }

  /**
   * A filter of a destructive call; null when it is absent. An empty value, as from an unset
   * variable, is refused, so that it never selects everything.
   */
  public String narrowing(String name) {
    if ("".equals(textOrEmpty(name))) {
      throw HttpProblem.badRequest(
          "bad query: " + name + " is empty; give a value or leave it out");
    }
    return storable(name);
  }

  /** A string that may be empty; null when it is absent. */
  public String textOrEmpty(String name) {
    var parameter = values.get(name);
    if (parameter == null || parameter.value == null) {
      return null;
    }
    parameter.read = true;
    return parameter.value;
  }

  /** Reports the parameters that were never read, except {@code again}, which marks a retry. */
  public void reportUnread(IgnoredFields ignored) {
    values.forEach((name, parameter) -> {
      if (!parameter.read && !"".equals(parameter.value) && !name.equals("again")) {
        ignored.add("?", name);
      }
    });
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

  /** A boolean; false when absent. */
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

  private static String decode(String encoded) {
    if (encoded.indexOf('%') < 0 && encoded.indexOf('+') < 0) {
      return encoded;
    }
    var bytes = new ByteArrayOutputStream(encoded.length());
    for (int i = 0; i < encoded.length(); i++) {
      char c = encoded.charAt(i);
      if (c == '+') {
        bytes.write(' ');
      } else if (c == '%') {
        bytes.write(hexPair(encoded, i + 1));
        i += 2;
      } else {
        var character = Character.toString(encoded.codePointAt(i));
        bytes.writeBytes(character.getBytes(StandardCharsets.UTF_8));
        i += character.length() - 1;
      }
    }
    var decoded = bytes.toByteArray();
    if (Utf8.firstInvalid(decoded) >= 0) {
      throw HttpProblem.badRequest("bad query: '%s' is not valid UTF-8".formatted(encoded));
    }
    return new String(decoded, StandardCharsets.UTF_8);
  }

  private static int hexPair(String encoded, int at) {
    int high = at + 1 < encoded.length() ? Character.digit(encoded.charAt(at), 16) : -1;
    int low = high < 0 ? -1 : Character.digit(encoded.charAt(at + 1), 16);
    if (low < 0) {
      throw HttpProblem.badRequest("bad query: '%s' has a bad escape".formatted(encoded));
    }
    return high * 16 + low;
  }

  /** The queues that the parameters {@code queue}, {@code namespace} and {@code task} select. */
  public Scope scope(UUID tenant) {
    return new Scope(tenant, text("queue"), text("namespace"), text("task"));
  }

  /** The parameters {@code partitionName} and {@code partitionLimit}. */
  public PartitionFilter partitionFilter() {
    return new PartitionFilter(
        text("partitionName"),
        Math.clamp(integer("partitionLimit", 0), 0, PartitionFilter.LIMIT_MAX));
  }
}
