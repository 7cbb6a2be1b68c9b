package dev.queencell.state.policy;

import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Merges a plan's features (the groups of routes that it enables) with one cluster's overrides. A
 * cluster is a tenant's set of queues.
 */
public final class Features {
  public static final List<String> NAMES =
      List.of("streams", "traces", "kv", "timers", "ephemeral", "sqs", "targets");

  private Features() {}

  /** The plan's features, with the overrides that are true or false in their place. */
  public static ObjectNode effective(JsonNode plan, JsonNode overrides) {
    var features =
        plan instanceof ObjectNode flags ? flags.deepCopy() : JsonNodeFactory.instance.objectNode();
    for (var name : NAMES) {
      if (overrides.path(name).isBoolean()) {
        features.set(name, overrides.get(name));
      }
    }
    return features;
  }
}
