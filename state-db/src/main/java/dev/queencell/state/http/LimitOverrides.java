package dev.queencell.state.http;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.server.HttpServer;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.policy.Features;
import dev.queencell.state.policy.Limit;
import io.javalin.http.Context;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The overrides of one cluster: known limits as whole numbers or null, features as true or false.
 */
final class LimitOverrides {
  private LimitOverrides() {}

  /**
   * The whole body as overrides.
   *
   * @throws HttpProblem 400 also without a body: {@code {}} clears them all, which nobody should do
   *     by sending nothing
   */
  static ObjectNode of(Context ctx) {
    var bytes = HttpServer.body(ctx, Fields.BODY_BYTES_MAX);
    if (bytes.length == 0) {
      throw Refusal.invalid("there is no body; it takes an object of limits, {} for none");
    }
    return check("", Fields.object(bytes));
  }

  /**
   * Refuses what is no limit.
   *
   * @param prefix before a limit's name where it is refused
   */
  static ObjectNode check(String prefix, ObjectNode overrides) {
    for (var entry : overrides.properties()) {
      if (Features.NAMES.contains(entry.getKey())) {
        if (!entry.getValue().isBoolean()) {
          throw Refusal.invalid(
              prefix + entry.getKey() + " is a feature; it takes true or false (on or off)");
        }
        continue;
      }
      if (!Limit.columns().contains(entry.getKey())) {
        throw Refusal.invalid(
            "%s%s is no limit; there are %s, and the features %s"
                .formatted(
                    prefix,
                    Fields.cut(entry.getKey()),
                    String.join(", ", Limit.columns()),
                    String.join(", ", Features.NAMES)));
      }
      if (!isLimit(entry.getValue())) {
        throw Refusal.invalid(
            "%s%s takes a whole number from 0, or null for unlimited"
                .formatted(prefix, entry.getKey()));
      }
    }
    return overrides;
  }

  private static boolean isLimit(JsonNode value) {
    return value.isNull()
        || (value.isIntegralNumber() && value.canConvertToLong() && value.longValue() >= 0);
  }
}
