package dev.queencell.state.api;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.http.Field;
import dev.queencell.state.policy.Features;
import io.javalin.http.Context;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses and validates the values that override the plan for one cluster (a tenant's set of
 * queues): known limits as whole numbers or null, and features as true or false.
 */
public final class LimitOverrides {
  private LimitOverrides() {}

  /**
   * The whole body as overrides.
   *
   * @throws HttpProblem 400 also without a body: {@code {}} clears them all, which nobody should do
   *     by sending nothing
   */
  static ObjectNode of(Context ctx) {
    var bytes = HttpServer.body(ctx, Field.BODY_BYTES_MAX);
    if (bytes.length == 0) {
      throw Refusal.invalid("there is no body; it takes an object of limits, {} for none");
    }
    return check(new Field("", Field.object(bytes), true));
  }

  /** Refuses anything but valid overrides; returns null if the field is missing. */
  public static ObjectNode check(Field overrides) {
    var object = overrides.node("an object of limits", JsonNode::isObject);
    for (var name : overrides.value().propertyNames()) {
      var field = overrides.optional(Field.cut(name));
      var limit = PlanLimit.named(name).orElse(null);
      if (limit != null) {
        var accepted = "a whole number from %d, or null for unlimited".formatted(limit.min());
        var _ = field.node(accepted, value -> fits(limit, value));
      } else if (!Features.NAMES.contains(name)) {
        throw field.refusal(
            "is not a known limit; the limits are %s, and the features %s"
                .formatted(
                    String.join(", ", PlanLimit.columns()), String.join(", ", Features.NAMES)));
      } else if (!field.value().isBoolean()) {
        throw field.refusal("is a feature; it takes true or false (on or off)");
      }
    }
    return (ObjectNode) object.orElse(null);
  }

  private static boolean fits(PlanLimit limit, JsonNode value) {
    return value.isIntegralNumber() && value.canConvertToLong() && value.longValue() >= limit.min();
  }
}
