package dev.queencell.api.plan;

import dev.queencell.platform.Json;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * A breakdown of the bytes that count towards a tenant's storage quota, by kind of data and by
 * queue. The broker measures it and quotes it in refusals; the tenant-state service stores and
 * shows it.
 *
 * @param completedBytes of messages that every consumer group has completed
 * @param backlogBytes of all other messages
 * @param partitionBytes of the rows of the partitions beyond those that the plan includes
 * @param stateBytes of key-value pairs, the state of stream queries, and the deduplication ids of
 *     SQS
 * @param queues the {@value #QUEUES_MAX} largest queues, largest first
 */
public record Holdings(
    long completedBytes,
    long backlogBytes,
    long partitionBytes,
    long deadLetterBytes,
    long stateBytes,
    long timerBytes,
    long traceBytes,
    List<Queue> queues) {
  public static final int QUEUES_MAX = 5;

  private static final List<String> UNITS = List.of("bytes", "KiB", "MiB", "GiB", "TiB");

  /** One queue's part of a tenant's stored bytes, by kind of data. */
  public record Queue(
      String name,
      long completedBytes,
      long backlogBytes,
      long partitionBytes,
      long deadLetterBytes) {
    long bytes() {
      return completedBytes + backlogBytes + partitionBytes + deadLetterBytes;
    }
  }

  /** Keeps the largest queues only. */
  public Holdings {
    queues =
        queues.stream()
            .filter(queue -> queue.bytes() > 0)
            .sorted(Comparator.comparingLong(Queue::bytes).reversed().thenComparing(Queue::name))
            .limit(QUEUES_MAX)
            .toList();
  }

  /** Reads what {@link #toJson} wrote; null for anything else, as from an earlier release. */
  public static Holdings of(JsonNode json) {
    try {
      return json != null && json.isObject()
          ? Json.snakeCase().treeToValue(json, Holdings.class)
          : null;
    } catch (JacksonException e) {
      return null;
    }
  }

  public JsonNode toJson() {
    return Json.snakeCase().valueToTree(this);
  }

  /**
   * One kind of stored data, such as backlog or dead letters: its size, and advice to the user on
   * how to free it.
   */
  private record Kind(String name, long bytes, String advice) {}

  /** A summary for users: bytes by kind, the largest queues, and how to free the largest kind. */
  public String inWords() {
    var all =
        List.of(
            new Kind(
                "completed messages",
                completedBytes,
                "a queue's completedRetentionSeconds removes its completed messages"),
            new Kind("backlog", backlogBytes, "consume a queue's backlog, or purge it"),
            new Kind(
                "partitions beyond those that the plan includes",
                partitionBytes,
                "a partition goes once it is empty and has been unused for dedupWindowSeconds"),
            new Kind("dead letters", deadLetterBytes, "delete dead letters"),
            new Kind("state", stateBytes, "delete key-value pairs or streams' queries"),
            new Kind("timers", timerBytes, "cancel timers"),
            new Kind("traces", traceBytes, "traces go when their retention ends"));
    var kinds = new StringJoiner(", ");
    all.forEach(kind -> add(kinds, kind.name, kind.bytes));
    var largest = new StringJoiner(", ", "; the largest queues: ", "").setEmptyValue("");
    queues.forEach(queue -> add(largest, "'" + queue.name() + "'", queue.bytes()));
    var most = Collections.max(all, Comparator.comparingLong(Kind::bytes));
    return most.bytes == 0 ? "nothing" : kinds.toString() + largest + "; " + most.advice;
  }

  private static void add(StringJoiner words, String what, long bytes) {
    if (bytes > 0) {
      int unit =
          Math.min(UNITS.size() - 1, (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10);
      var size = String.format(Locale.ROOT, "%.1f", bytes / Math.pow(1024, unit));
      words.add(what + " " + size.replace(".0", "") + " " + UNITS.get(unit));
    }
  }
}
