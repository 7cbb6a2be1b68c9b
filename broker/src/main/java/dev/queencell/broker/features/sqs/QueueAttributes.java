package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_ATTRIBUTE_NAME;
import static dev.queencell.api.sqs.SqsError.INVALID_ATTRIBUTE_VALUE;
import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;

import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.SqsOptions;
import dev.queencell.broker.storage.SqsOptions.Redrive;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.calls.SqsCalls;
import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Validates the SQS queue attributes that a client sets, converts them to the queue's options, and
 * converts them back for reading. Blocks while the broker is reloading its state. Thread-safe.
 *
 * @param cipher any encryption key lets a queue enable encryption; a key for all queues makes that
 *     the default
 */
record QueueAttributes(SqsCalls calls, PayloadCipher cipher) {
  private static final String ALL = "All";
  private static final String VISIBLE = "ApproximateNumberOfMessages";
  private static final String IN_FLIGHT = VISIBLE + "NotVisible";
  private static final String DELAYED = VISIBLE + "Delayed";
  private static final List<String> COUNTS = List.of(VISIBLE, IN_FLIGHT, DELAYED);
  private static final int RECEIVE_COUNT_MAX = 1_000;
  private static final int SOURCE_QUEUES_MAX = 10;

  /** How long deleted messages, and the partition of an empty message group, are kept. */
  private static final int LINGER_SECONDS = 300;

  private static final long MICROS_PER_SECOND = 1_000_000;

  /**
   * The attributes that a call sets, each in normalised form; an empty text removes one.
   *
   * @param queue finds the queue if it exists: it may keep a value that is beyond the plan's limit
   */
  Map<Attribute, String> checked(
      ActionCall call, Map<String, String> sent, boolean fifo, Supplier<Optional<SqsQueue>> queue) {
    var checked = new EnumMap<Attribute, String>(Attribute.class);
    sent.forEach((name, value) -> {
      var attribute = Attribute.named(name, fifo).orElseThrow(() -> unknown(name, "set"));
      checked.put(attribute, checked(call, attribute, value, queue));
    });
    if ("false".equals(checked.get(Attribute.FIFO_QUEUE))) {
      throw bad(Attribute.FIFO_QUEUE, "can't be changed");
    }
    if (!cipher.loaded() && "true".equals(checked.get(Attribute.MANAGED_ENCRYPTION))) {
      throw bad(Attribute.MANAGED_ENCRYPTION, "can't be true: this broker has no encryption key");
    }
    return checked;
  }

  private static String checked(
      ActionCall call, Attribute attribute, String value, Supplier<Optional<SqsQueue>> queue) {
    return switch (attribute.kind) {
      case NUMBER -> {
        long number = Parameters.wholeNumber(value);
        int max = max(call, attribute);
        if (number < attribute.min || (number > max && number > current(attribute, queue))) {
          var range = "must be a whole number from %d to %d".formatted(attribute.min, max);
          var limit =
              attribute == Attribute.RETENTION_PERIOD
                  ? "max_retention_seconds"
                  : "max_payload_bytes";
          var reason = max < attribute.max ? ": the plan allows no more (" + limit + ")" : "";
          throw bad(attribute, range + reason);
        }
        yield Long.toString(number);
      }
      case FLAG -> oneOf(attribute, value.toLowerCase(Locale.ROOT), "true", "false");
      case CHOICE -> oneOf(attribute, value, attribute.byDefault, attribute.alternative());
      case TEXT -> {
        if (value.length() > attribute.max || !Texts.isAllowed(value)) {
          throw bad(
              attribute,
              "has at most %d characters, of those that XML allows".formatted(attribute.max));
        }
        if (!value.isEmpty()) {
          checkPolicy(attribute, value);
        }
        yield value;
      }
    };
  }

  private static long current(Attribute attribute, Supplier<Optional<SqsQueue>> queue) {
    return Math.min(attribute.max, queue.get().map(attribute::of).map(Long::parseLong).orElse(0L));
  }

  /** The plan lowers the bound of two attributes, and with it their default. */
  private static int max(ActionCall call, Attribute attribute) {
    int planMax =
        switch (attribute) {
          case MAXIMUM_MESSAGE_SIZE -> call.limit(SqsHeaders.PAYLOAD_BYTES_MAX);
          case RETENTION_PERIOD -> call.limit(SqsHeaders.RETENTION_SECONDS_MAX);
          default -> attribute.max;
        };
    return Math.clamp(planMax, attribute.min, attribute.max);
  }

  private static String oneOf(Attribute attribute, String value, String one, String other) {
    if (!value.equals(one) && !value.equals(other)) {
      throw bad(attribute, "must be " + one + " or " + other);
    }
    return value;
  }

  private static void checkPolicy(Attribute attribute, String json) {
    if (attribute == Attribute.POLICY && !parsed(json).isObject()) {
      throw bad(attribute, "must be a JSON object");
    }
    if (attribute == Attribute.REDRIVE_ALLOW_POLICY && !isAllowPolicy(parsed(json))) {
      throw INVALID_PARAMETER_VALUE.because(
          "RedriveAllowPolicy must be a JSON object whose redrivePermission is allowAll, denyAll,"
              + " or byQueue with 1 to 10 sourceQueueArns.");
    }
  }

  private static boolean isAllowPolicy(JsonNode policy) {
    var sources = policy.path("sourceQueueArns");
    return switch (permission(policy)) {
      case "allowAll", "denyAll" -> policy.isObject() && sources.isEmpty();
      case "byQueue" ->
          sources.isArray()
              && !sources.isEmpty()
              && sources.size() <= SOURCE_QUEUES_MAX
              && sources.valueStream().allMatch(arn -> queueOf(arn) != null);
      default -> false;
    };
  }

  private static String permission(JsonNode allowPolicy) {
    var permission = allowPolicy.path("redrivePermission");
    return permission.isMissingNode() ? "allowAll" : permission.stringValue("");
  }

  private static String queueOf(JsonNode arn) {
    return ActionCall.queueNameOfArn(arn.stringValue(""));
  }

  /** Parses a text as JSON; a missing node when it is malformed. */
  private static JsonNode parsed(String json) {
    try {
      return Json.mapper().readTree(json.getBytes(StandardCharsets.UTF_8));
    } catch (JacksonException e) {
      return Json.mapper().missingNode();
    }
  }

  /** Parses a {@code RedrivePolicy}; null for an empty one. */
  private static Redrive redrive(String json) {
    if (json.isEmpty()) {
      return null;
    }
    var policy = parsed(json);
    var target = queueOf(policy.path("deadLetterTargetArn"));
    var sent = policy.path("maxReceiveCount");
    long count = Parameters.wholeNumber(sent.stringValue(sent.toString()));
    if (target == null || count < 1 || count > RECEIVE_COUNT_MAX) {
      throw INVALID_PARAMETER_VALUE.because(
          "RedrivePolicy must be a JSON object with a queue's deadLetterTargetArn and a"
              + " maxReceiveCount from 1 to 1000.");
    }
    return new Redrive(target, (int) count);
  }

  private void checkTarget(ActionCall call, String source, Redrive redrive) {
    var target = EngineResults.await(calls.find(call.tenant, redrive.target())).orElse(null);
    String problem = null;
    if (target == null) {
      problem = "does not exist";
    } else if (target.name().equals(source)) {
      problem = "is the queue itself";
    } else if (target.isFifo() != SqsCommands.isFifo(source)) {
      problem = "is of the other kind: both queues must be FIFO, or neither";
    } else if (!allowsSource(target, source)) {
      problem = "does not allow this queue in its RedriveAllowPolicy";
    }
    if (problem != null) {
      throw INVALID_PARAMETER_VALUE.because(
          "The dead-letter queue %s of RedrivePolicy %s."
              .formatted(Texts.quoted(redrive.target()), problem));
    }
  }

  private static boolean allowsSource(SqsQueue target, String source) {
    var policy =
        parsed(Objects.requireNonNullElse(Attribute.REDRIVE_ALLOW_POLICY.of(target), "{}"));
    return permission(policy).equals("allowAll")
        || policy
            .path("sourceQueueArns")
            .valueStream()
            .anyMatch(arn -> source.equals(queueOf(arn)));
  }

  /** The options of a new queue. */
  Change ofNewQueue(
      ActionCall call, String name, Map<Attribute, String> set, Map<String, String> tags) {
    var all = new EnumMap<>(set);
    all.putIfAbsent(Attribute.VISIBILITY_TIMEOUT, Attribute.VISIBILITY_TIMEOUT.byDefault);
    all.putIfAbsent(Attribute.MANAGED_ENCRYPTION, Boolean.toString(cipher.hasGeneralKey()));
    for (var lowered : List.of(Attribute.MAXIMUM_MESSAGE_SIZE, Attribute.RETENTION_PERIOD)) {
      int byDefault = Math.min(Integer.parseInt(lowered.byDefault), max(call, lowered));
      all.putIfAbsent(lowered, Integer.toString(byDefault));
    }
    var change = change(call, name, SqsOptions.NONE.withTags(tags), all);
    var options = change.options();
    options.put("retentionEnabled", true).put("completedRetentionSeconds", LINGER_SECONDS);
    if (SqsCommands.isFifo(name)) {
      options.put("delivery", "ordered").put("emptyPartitionSeconds", LINGER_SECONDS);
      options.put("dedupWindowSeconds", LINGER_SECONDS);
    } else {
      options.put("delivery", "shared");
    }
    return change;
  }

  /** What setting some attributes changes in the options of a queue. */
  Change change(ActionCall call, String name, SqsOptions before, Map<Attribute, String> set) {
    var options = Json.object();
    var kept = new HashMap<>(before.attributes());
    var redrive = before.redrive();
    set.forEach((attribute, value) -> {
      switch (attribute) {
        case VISIBILITY_TIMEOUT -> options.put("leaseTime", value);
        case RETENTION_PERIOD -> options.put("retentionSeconds", value).put("ttl", value);
        case MANAGED_ENCRYPTION ->
            options.put("encryptionEnabled", value.equals("true") ? true : null);
        default -> {
          if (value.isEmpty()) {
            kept.remove(attribute.wireName);
          } else {
            kept.put(attribute.wireName, value);
          }
        }
      }
    });
    // A new delay applies to a FIFO queue's stored messages too, but not to a standard queue's.
    if (SqsCommands.isFifo(name) && set.containsKey(Attribute.DELAY_SECONDS)) {
      options.put("delayedProcessing", set.get(Attribute.DELAY_SECONDS));
    }
    if (set.containsKey(Attribute.REDRIVE_POLICY)) {
      redrive = redrive(set.get(Attribute.REDRIVE_POLICY));
      if (redrive != null) {
        checkTarget(call, name, redrive);
      }
    }
    return new Change(options, before.withAttributes(kept, redrive, calls.wallMicros()));
  }

  /** The first attribute whose value differs from the queue's; null when all are equal. */
  static Attribute firstDifference(SqsQueue queue, Map<Attribute, String> set) {
    for (var each : set.entrySet()) {
      var has = Objects.requireNonNullElse(each.getKey().of(queue), "");
      var value = each.getValue();
      boolean equal =
          switch (each.getKey()) {
            case REDRIVE_POLICY -> Objects.equals(redrive(value), queue.sqs().redrive());
            case POLICY, REDRIVE_ALLOW_POLICY -> parsed(value).equals(parsed(has));
            default -> value.equals(has);
          };
      if (!equal) {
        return each.getKey();
      }
    }
    return null;
  }

  /** The named attributes, or all of them. Message counts are computed only if requested. */
  Map<String, String> read(ActionCall call, SqsQueue queue, List<String> names) {
    var all = new LinkedHashMap<String, String>();
    long createdMicros = calls.timeline().wallMicros(queue.createdAtMicros());
    long modifiedMicros = Math.max(createdMicros, queue.sqs().modifiedAtMicros());
    all.put("QueueArn", call.arn(queue.name()));
    all.put("CreatedTimestamp", Long.toString(createdMicros / MICROS_PER_SECOND));
    all.put("LastModifiedTimestamp", Long.toString(modifiedMicros / MICROS_PER_SECOND));
    COUNTS.forEach(name -> all.put(name, null));
    for (var attribute : Attribute.values()) {
      if (attribute.appliesTo(queue.isFifo())) {
        all.put(attribute.wireName, attribute.of(queue));
      }
    }
    for (var name : names) {
      if (!name.equals(ALL) && !all.containsKey(name)) {
        throw unknown(name, "read");
      }
    }
    if (names.contains(ALL) || names.stream().anyMatch(COUNTS::contains)) {
      var counts = calls.countInTurn(queue, ApiRoutes.LISTING_WAIT_MS_MAX);
      all.put(VISIBLE, Long.toString(counts.visible()));
      all.put(IN_FLIGHT, Long.toString(counts.inFlight()));
      all.put(DELAYED, Long.toString(counts.delayed()));
    }
    if (!names.contains(ALL)) {
      all.keySet().retainAll(names);
    }
    if (call.grants.isLimited()) {
      // The policies name other queues.
      Stream.of(Attribute.REDRIVE_POLICY, Attribute.REDRIVE_ALLOW_POLICY, Attribute.POLICY)
          .forEach(policy -> all.remove(policy.wireName));
    }
    all.values().removeIf(Objects::isNull);
    return all;
  }

  private static SqsException unknown(String name, String verb) {
    return INVALID_ATTRIBUTE_NAME.because(
        "%s is not an attribute that can be %s on a queue of this kind."
            .formatted(Texts.quoted(name), verb));
  }

  private static SqsException bad(Attribute attribute, String problem) {
    return INVALID_ATTRIBUTE_VALUE.because(attribute.wireName + " " + problem + ".");
  }
}
