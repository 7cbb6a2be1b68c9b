package dev.queencell.broker.engine.rule;

import static dev.queencell.broker.engine.OptionRefusedException.require;
import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.OptionTable;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.storage.Target;
import dev.queencell.platform.Json;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts queue options to and from their stored JSON, and applies the changes of a configure
 * call. A value sets an option, and {@code null} resets it to its default. An omitted option is
 * kept when the call merges, and reset when it replaces, except {@code delivery} and {@code
 * paused}. Nothing resets {@code delivery} beside a {@code chosenDelivery}.
 */
public final class OptionsJson {
  private static final String PAUSED = "paused";

  /** Kept unless a call sends it, since clients that lack this option replace all the others. */
  private static final String DELIVERY = "delivery";

  private static final String CHOSEN_DELIVERY = "chosenDelivery";

  /** Not an option: the configure route adds the caller to the changes under this name. */
  private static final String PAUSER = "pauser";

  /** Only {@code null} turns it off. */
  private static final String ENCRYPTION = "encryptionEnabled";

  private static final String RETENTION = "retentionSeconds";
  private static final String RETENTION_ENABLED = "retentionEnabled";
  private static final String COMPLETED_RETENTION = "completedRetentionSeconds";
  private static final String DEFAULT_RETENTION = "defaultRetentionSeconds";

  private OptionsJson() {}

  public static String write(QueueOptions options) {
    return Json.mapper().writeValueAsString(options);
  }

  /** Reads stored options; those that the JSON lacks take their defaults. */
  public static QueueOptions read(String json) {
    var defaults = OptionTable.defaults();
    defaults.setAll((ObjectNode) Json.mapper().readTree(json));
    return Json.mapper().treeToValue(defaults, QueueOptions.class);
  }

  /**
   * Applies a configure call.
   *
   * @param current null for a queue that does not exist
   * @throws OptionRefusedException naming the invalid option
   */
  public static QueueOptions apply(QueueOptions current, ObjectNode changes, boolean replace) {
    ObjectNode result =
        current == null ? OptionTable.defaults() : Json.mapper().valueToTree(current);
    for (var option : OptionTable.ROWS) {
      var value = changes.path(option.name());
      boolean resets = replace && !option.name().equals(DELIVERY);
      if (!option.name().equals(PAUSED) && (resets || !value.isMissingNode())) {
        set(result, option, value);
      }
    }
    if (result.hasNonNull(CHOSEN_DELIVERY) && result.get(DELIVERY).stringValue().isEmpty()) {
      result.put(DELIVERY, Objects.toString(current.ownDelivery(), ""));
    }
    // Queen MQ's client libraries send false for a program that has chosen nothing.
    if (current != null && current.encryptionEnabled() && !changes.path(ENCRYPTION).isNull()) {
      result.put(ENCRYPTION, true);
    }
    if (current != null && current.defaultRetentionSeconds() > 0) {
      resetToPlan(result, current, changes, replace);
    }
    // SQS has one retention period, and a shorter ttl would still discard its messages.
    if (current != null
        && current.sqs() != null
        && result.get(RETENTION).intValue() != current.retentionSeconds()
        && !changes.has("ttl")) {
      result.set("ttl", result.get(RETENTION));
    }
    if (replace || changes.path("retryLimit").isNull() || changes.path("retryDelay").isNull()) {
      result.put("hasFormerRetries", false);
    }
    result.set(PAUSED, paused(current, changes.path(PAUSED)));
    result.set(PAUSER, pauser(current, result.get(PAUSED), changes.get(PAUSER)));
    var options = Json.mapper().treeToValue(result, QueueOptions.class);
    if (options.needsSpans() && !options.declaresDelivery()) {
      options = choosing(options, SPAN); // As if the options had come first.
    } else if (options.needsJobs()) {
      options = ofJobs(options);
    }
    require(
        options.sqs() == null || options.delivery() == current.delivery(),
        "delivery of an SQS queue can't be changed");
    require(
        options.target() == null || !options.isSpanForAll(),
        "delivery can't be \"span\" while the queue has a target");
    DeliveryOptions.check(options, changes);
    return options;
  }

  /** Sets an option to a value that was sent, or to its default for null or no value. */
  private static void set(ObjectNode result, OptionTable.Row option, JsonNode value) {
    boolean sent = !value.isNull() && !value.isMissingNode();
    result.set(option.name(), sent ? checked(option, value) : option.byDefault());
  }

  /**
   * In a queue that was created under a plan's default retention, a reset restores that default.
   */
  private static void resetToPlan(
      ObjectNode result, QueueOptions current, ObjectNode changes, boolean replace) {
    var enabled = changes.path(RETENTION_ENABLED);
    var completed = changes.path(COMPLETED_RETENTION);
    if (enabled.isNull() || (replace && enabled.isMissingNode())) {
      result.put(RETENTION_ENABLED, true);
    }
    // Queen MQ's client libraries send these two zeros for a program that has chosen nothing.
    boolean unchosen =
        enabled.isMissingNode()
            && completed.asInt(-1) == 0
            && changes.path(RETENTION).asInt(-1) == 0;
    if (completed.isNull() || (replace && (unchosen || completed.isMissingNode()))) {
      result.put(COMPLETED_RETENTION, current.defaultRetentionSeconds());
    } else if (unchosen) {
      result.put(COMPLETED_RETENTION, current.completedRetentionSeconds());
    }
  }

  /**
   * The pauses after a configure call. A pause that the call omits is kept, even by a replace: an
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

  /** The caller if this call begins a pause, else whoever began the current pause. */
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

  /** A copy that records that the queue has received a message with a delay of its own. */
  public static QueueOptions delaying(QueueOptions options) {
    return with(options, Map.of("delaysMessages", true));
  }

  /** A copy with another {@code chosenDelivery}. */
  public static QueueOptions choosing(QueueOptions options, DeliveryMode delivery) {
    return with(options, Collections.singletonMap(CHOSEN_DELIVERY, delivery));
  }

  /** The options with the mode "jobs", unless they have a mode. */
  public static QueueOptions ofJobs(QueueOptions options) {
    return ofGroup(options, JOBS);
  }

  /** The options of a group whose first pop has asked for a mode. */
  static QueueOptions ofGroup(QueueOptions options, DeliveryMode mode) {
    return options.hasMode() ? options : choosing(options, mode);
  }

  /** A copy with another {@code orphanedAtMicros}. */
  public static QueueOptions orphaned(QueueOptions options, long atMicros) {
    return with(options, Map.of("orphanedAtMicros", atMicros));
  }

  /** A copy with another {@code upgradedAtMicros}. */
  public static QueueOptions upgraded(QueueOptions options, long atMicros) {
    return with(options, Map.of("upgradedAtMicros", atMicros));
  }

  /** A copy for a new queue, with a plan's default retention; 0 is none. */
  public static QueueOptions retaining(QueueOptions options, int seconds) {
    var values =
        Map.of(RETENTION_ENABLED, true, COMPLETED_RETENTION, seconds, DEFAULT_RETENTION, seconds);
    return seconds == 0 ? options : with(options, values);
  }

  /** A copy for a queue that has outgrown its plan's cap on partitions. */
  public static QueueOptions capped(QueueOptions options, int partitionsMax) {
    return with(options, Map.of("partitionsMax", partitionsMax));
  }

  /** The options of a new SQS queue: the defaults, changed as by a configure call. */
  public static QueueOptions ofNewSqsQueue(ObjectNode changes, SqsOptions sqs) {
    ObjectNode first = OptionTable.defaults().set("delivery", changes.get("delivery"));
    return apply(
        withSqs(Json.mapper().treeToValue(first, QueueOptions.class), sqs), changes, false);
  }

  /** A copy with other SQS options. */
  public static QueueOptions withSqs(QueueOptions options, SqsOptions sqs) {
    return with(options, Map.of("sqs", sqs));
  }

  /** A copy with another target, or with none for null. */
  public static QueueOptions withTarget(QueueOptions options, Target target) {
    return with(options, Collections.singletonMap("target", target));
  }

  /** A copy with {@code encryptionEnabled}. */
  public static QueueOptions encrypting(QueueOptions options) {
    return with(options, Map.of(ENCRYPTION, true));
  }

  private static QueueOptions with(QueueOptions options, Map<String, ?> values) {
    ObjectNode result = Json.mapper().valueToTree(options);
    result.setAll(Json.mapper().<ObjectNode>valueToTree(values));
    return Json.mapper().treeToValue(result, QueueOptions.class);
  }

  /** A value in the option's type and within its bounds. */
  private static JsonNode checked(OptionTable.Row option, JsonNode sent) {
    var name = option.name();
    var value = sent;
    if (option.type() == boolean.class) {
      require(value.isBoolean(), name + " must be true or false");
    } else if (option.type() == String.class) {
      require(value.isString(), name + " must be a string");
    } else if (option.type() != int.class) {
      require(value.isObject(), name + " must be an object");
    } else if (value.isString() && value.stringValue().matches("-?\\d{1,9}")) {
      // Some client libraries send whole numbers as text.
      value = Json.mapper().getNodeFactory().numberNode(Integer.parseInt(value.stringValue()));
    } else {
      boolean whole = value.isIntegralNumber() && value.canConvertToInt();
      require(whole, name + " must be a whole number of 32 bits");
    }
    require(option.accepts(value), name + " " + option.bounds());
    return value;
  }
}
