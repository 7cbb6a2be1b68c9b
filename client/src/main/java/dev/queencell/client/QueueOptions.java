package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.http.Warnings;
import dev.queencell.client.internal.json.Json;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Options to set on a queue; what is not set keeps its value. Immutable.
 *
 * <p>The names on the wire are the broker's own: {@code docs/developers/queue-options.md} says what
 * each does.
 */
public final class QueueOptions {
  /** Sets nothing: creates the queue with the broker's defaults where it doesn't exist. */
  public static final QueueOptions UNCHANGED = new QueueOptions(Map.of());

  /** The options on which a program's correctness or secrecy may depend. */
  private static final Set<String> ESSENTIAL = Set.of("delivery", "encryptionEnabled");

  private final Map<String, Object> values;

  private QueueOptions(Map<String, Object> values) {
    this.values = values;
  }

  public QueueOptions leaseSeconds(int seconds) {
    return with("leaseTime", seconds);
  }

  public QueueOptions retryLimit(int retries) {
    return with("retryLimit", retries);
  }

  /** How the queue leases its messages. A queue in use may refuse a change until it is drained. */
  public QueueOptions delivery(DeliveryMode mode) {
    return with("delivery", mode.name().toLowerCase(Locale.ROOT));
  }

  /** The most messages of one partition that a group holds at once; 0 is no limit. */
  public QueueOptions partitionConcurrency(int messages) {
    return with("partitionConcurrency", messages);
  }

  /** The most deliveries of one partition to a group in any window; 0 deliveries is no limit. */
  public QueueOptions partitionRate(int deliveries, int windowSeconds) {
    return with("partitionRate", deliveries).with("partitionRateSeconds", windowSeconds);
  }

  /** How long a failed message waits for its next delivery. */
  public QueueOptions retryDelayMs(int delayMs) {
    return with("retryDelay", delayMs);
  }

  /** Doubles the retry delay with each delivery, up to this bound; 0 keeps the delay constant. */
  public QueueOptions retryDelayMaxMs(int delayMaxMs) {
    return with("retryDelayMax", delayMaxMs);
  }

  public QueueOptions deadLetterQueue(boolean on) {
    return with("deadLetterQueue", on).with("dlqAfterMaxRetries", on);
  }

  /** How long messages live, consumed or not; 0 keeps them. Switches retention on. */
  public QueueOptions retentionSeconds(int seconds) {
    return with("retentionSeconds", seconds).with("retentionEnabled", true);
  }

  /** How long messages live that every group has completed; 0 keeps them. */
  public QueueOptions completedRetentionSeconds(int seconds) {
    return with("completedRetentionSeconds", seconds).with("retentionEnabled", true);
  }

  /** 0 switches deduplication off. */
  public QueueOptions dedupWindowSeconds(int seconds) {
    return with("dedupWindowSeconds", seconds);
  }

  public QueueOptions minPopWaitMs(int waitMs) {
    return with("minPopWaitTime", waitMs);
  }

  public QueueOptions delayedProcessingSeconds(int seconds) {
    return with("delayedProcessing", seconds);
  }

  public QueueOptions windowBufferSeconds(int seconds) {
    return with("windowBuffer", seconds);
  }

  public QueueOptions namespace(String namespace) {
    return with("namespace", namespace);
  }

  public QueueOptions task(String task) {
    return with("task", task);
  }

  /**
   * Any other option by its name on the wire. An {@code Optional} is sent as its content, an enum
   * as its {@code toString}, and a tree of Jackson as its JSON.
   */
  public QueueOptions with(String name, @Nullable Object value) {
    var changed = new LinkedHashMap<>(values);
    // The cell takes only null for "off", since Queen MQ's clients send false without being asked.
    boolean endsEncryption = name.equals("encryptionEnabled") && Boolean.FALSE.equals(value);
    changed.put(name, endsEncryption ? null : value);
    return new QueueOptions(changed);
  }

  void declare(String queue, Requests requests) {
    var warnings = requests.warnings();
    JsonNode response;
    try {
      response =
          requests.post("/api/v1/configure", Map.of("queue", queue, "options", values), Json::tree);
    } catch (QueenStatusException e) {
      var differing = e.differingOptions();
      if (differing.isEmpty() || differing.stream().anyMatch(ESSENTIAL::contains)) {
        throw e;
      }
      warnings.once(
          "queue %s keeps its options, because changing %s needs the scope admin"
              .formatted(queue, String.join(", ", differing)));
      return;
    }
    if (response.has("warning")) {
      Warnings.LOG.warn("queue {}: {}", queue, response.path("warning").asString(""));
    }
    var ignored = response.path("ignoredOptions");
    if (!ignored.isEmpty()) {
      warnings.once("the server ignored these options of queue " + queue + ": " + ignored);
    }
  }
}
