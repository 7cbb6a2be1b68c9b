package dev.queencell.broker.rule;

import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.http.Json;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Queue options as JSON: how they are stored, and how a configure call changes them. In a merge an
 * absent option keeps its value; in both modes {@code null} resets one, and a value sets it.
 */
public final class OptionsJson {
  private static final String SINK_HOLD_PATTERN = "[A-Za-z0-9._-]{0,64}";
  private static final int SINK_HOLD_SECONDS_MIN = 60;
  private static final int SINK_HOLD_SECONDS_MAX = 31_536_000;
  private static final Set<String> COUNTED =
      Set.of("", QueueOptions.COUNTS_FAILURES, QueueOptions.COUNTS_DELIVERIES);

  /** What is known of a queue, and no option. */
  private static final String DELAYS = "delaysMessages";

  private static final String PAUSED = "paused";

  /** No option: the route says who calls. */
  private static final String PAUSER = "pauser";

  /** Options that do more where a queue has asked for them: what says so. */
  private static final Map<String, String> ASKED_FOR =
      Map.of(
          "ttl", "ttlEnforced",
          "retryDelay", "retryDelayEnforced",
          "retryLimit", "retryLimitAsked");

  private OptionsJson() {}

  public static String write(QueueOptions options) {
    return Json.mapper().writeValueAsString(options);
  }

  /** Reads a stored row; options that it does not know yet take their defaults. */
  public static QueueOptions read(String json) {
    var defaults = defaults();
    defaults.setAll((ObjectNode) Json.mapper().readTree(json));
    return Json.mapper().treeToValue(defaults, QueueOptions.class);
  }

  /**
   * Applies a configure call.
   *
   * @param current null for a queue that does not exist
   * @throws OptionRefusedException naming the option that can't be taken
   */
  public static QueueOptions apply(QueueOptions current, ObjectNode changes, boolean replace) {
    var defaults = defaults();
    ObjectNode result =
        current == null || replace ? defaults.deepCopy() : Json.mapper().valueToTree(current);
    for (Map.Entry<String, JsonNode> entry : defaults.properties()) {
      var name = entry.getKey();
      var value = changes.get(name);
      if (value == null
          || ASKED_FOR.containsValue(name)
          || name.equals(PAUSED)
          || name.equals(PAUSER)) {
        continue;
      }
      if (ASKED_FOR.containsKey(name)) {
        result.put(ASKED_FOR.get(name), !value.isNull());
      }
      result.set(name, value.isNull() ? entry.getValue() : checked(name, value, entry.getValue()));
    }
    result.set(PAUSED, paused(current, changes.path(PAUSED)));
    result.set(PAUSER, pauser(current, result.get(PAUSED), changes.get(PAUSER)));
    result.put(DELAYS, current != null && current.delaysMessages());
    var options = Json.mapper().treeToValue(result, QueueOptions.class);
    check(options);
    Undeliverable.check(options, changes);
    return options;
  }

  /**
   * The pauses after a configure call. A pause that the call does not name stays in both modes: an
   * application that sets its options at every start must not end an operator's pause.
   */
  private static ObjectNode paused(QueueOptions current, JsonNode change) {
    ObjectNode paused =
        Json.mapper()
            .valueToTree(
                current == null || change.isNull()
                    ? QueueOptions.Paused.NOTHING
                    : current.paused());
    if (change.isNull() || change.isMissingNode()) {
      return paused;
    }
    if (change instanceof ObjectNode halves
        && halves
            .propertyStream()
            .allMatch(half -> paused.has(half.getKey()) && half.getValue().isBoolean())) {
      return paused.setAll(halves);
    }
    throw new OptionRefusedException(
        "options.paused must be null or an object like {\"pops\":true,\"pushes\":false}");
  }

  /** The caller if this call begins a pause, else the one who began the pause that lasts. */
  private static JsonNode pauser(QueueOptions current, JsonNode paused, JsonNode caller) {
    var before = current == null ? QueueOptions.Paused.NOTHING : current.paused();
    var after = Json.mapper().treeToValue(paused, QueueOptions.Paused.class);
    if ((after.pops() && !before.pops()) || (after.pushes() && !before.pushes())) {
      return caller;
    }
    return after.equals(QueueOptions.Paused.NOTHING)
        ? null
        : Json.mapper().valueToTree(current.pauser());
  }

  /** The same options of a queue that has got a message with a delay of its own. */
  public static QueueOptions delaying(QueueOptions options) {
    ObjectNode result = Json.mapper().valueToTree(options);
    return Json.mapper().treeToValue(result.put(DELAYS, true), QueueOptions.class);
  }

  /** The same options with {@code encryptionEnabled}. */
  public static QueueOptions encrypting(QueueOptions options) {
    ObjectNode result = Json.mapper().valueToTree(options);
    return Json.mapper().treeToValue(result.put("encryptionEnabled", true), QueueOptions.class);
  }

  private static ObjectNode defaults() {
    return Json.mapper()
        .valueToTree(QueueOptions.defaults(QueueOptions.LEASE_TIME_CONFIGURED_SECONDS));
  }

  /** The value in the type of the option's default. */
  private static JsonNode checked(String name, JsonNode value, JsonNode sample) {
    if (sample.isBoolean()) {
      require(value.isBoolean(), name + " must be true or false");
    } else if (!sample.isNumber()) {
      require(value.isString(), name + " must be a string");
    } else if (value.isString() && value.stringValue().matches("-?\\d{1,9}")) {
      // Some client libraries send whole numbers as text.
      return Json.mapper().getNodeFactory().numberNode(Integer.parseInt(value.stringValue()));
    } else {
      boolean whole = value.isIntegralNumber() && value.canConvertToInt();
      require(whole, name + " must be a whole number of 32 bits");
    }
    return value;
  }

  private static void check(QueueOptions options) {
    require(
        options.retentionSinkHold().matches(SINK_HOLD_PATTERN),
        "retentionSinkHold must match " + SINK_HOLD_PATTERN);
    int hold = options.retentionSinkHoldMaxSeconds();
    require(
        hold >= SINK_HOLD_SECONDS_MIN && hold <= SINK_HOLD_SECONDS_MAX,
        "retentionSinkHoldMaxSeconds must be from %d to %d"
            .formatted(SINK_HOLD_SECONDS_MIN, SINK_HOLD_SECONDS_MAX));
    require(
        options.relaxesLeases() || options.leaseDurability().equals(QueueOptions.LEASES_STRICT),
        "leaseDurability must be \"strict\" or \"relaxed\"");
    require(
        COUNTED.contains(options.retryLimitCounts()),
        "retryLimitCounts must be \"failures\", \"deliveries\" or null");
  }

  private static void require(boolean holds, String rule) {
    if (!holds) {
      throw new OptionRefusedException("options." + rule);
    }
  }
}
