package dev.queencell.broker.api.http;

import dev.queencell.api.route.Route;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Refuses requests that use the unsupported options {@code from} and {@code where} of Queen MQ, the
 * queue whose API this broker implements. Both select messages, so ignoring them would deliver
 * messages that the caller did not want. A null, false or empty value has no effect, and is
 * accepted.
 */
public final class MissingFeatures {
  private static final String WHERE = "where";
  private static final List<String> NAMES = List.of("from", WHERE);

  /** The routes whose parameter {@code from} is the start of a time range. */
  private static final Pattern WITH_TIMES =
      Pattern.compile("/api/v1/(messages|dlq|status(/.*)?|analytics/.*)");

  private static final Pattern NOTHING = Pattern.compile("null|false|\"\"|\\[\\s*+]|\\{\\s*+}");

  private MissingFeatures() {}

  public static void refuse(Query query) {
    NAMES.forEach(name -> refuse(query, name));
  }

  /** Checks the query of any route, and parses only one that may hold such an option. */
  public static void refuse(Route route, String rawQuery) {
    for (var name : NAMES) {
      if (rawQuery != null
          && rawQuery.contains(name + "=")
          && (name.equals(WHERE) || !WITH_TIMES.matcher(route.path()).matches())) {
        refuse(Query.parse(rawQuery), name);
      }
    }
  }

  private static void refuse(Query query, String name) {
    if (hasEffect(query.text(name))) {
      throw refusal(name);
    }
  }

  public static void refuse(Fields fields) {
    NAMES.forEach(name -> refuse(fields, name));
  }

  /** Refuses an option that only some calls lack, such as the {@code namespace} of a lock. */
  public static void refuse(Fields fields, String name) {
    if (fields.has(name) && hasEffect(fields.raw(name).text())) {
      throw refusal(fields.place(name));
    }
  }

  public static void refuse(JsonNode object) {
    for (var name : NAMES) {
      if (object.has(name) && hasEffect(object.get(name).toString())) {
        throw refusal(name);
      }
    }
  }

  private static boolean hasEffect(String value) {
    return value != null && !NOTHING.matcher(value).matches();
  }

  private static HttpProblem refusal(String place) {
    return HttpProblem.badRequest(
        place + " is an option of Queen MQ that a cell lacks; nothing was done");
  }
}
