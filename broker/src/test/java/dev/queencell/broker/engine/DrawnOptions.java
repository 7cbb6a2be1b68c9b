package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.node.ObjectNode;

/** Random queue options, with values that take effect within a short history. */
final class DrawnOptions {
  static final Map<String, List<?>> VALUES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("leaseTime", List.of(2, 5, 900)),
              Map.entry("retryLimit", List.of(0, 1, 2)),
              Map.entry("deadLetterQueue", List.of(false, true)),
              Map.entry("dlqAfterMaxRetries", List.of(false, true)),
              Map.entry("delayedProcessing", List.of(0, 2)),
              Map.entry("windowBuffer", List.of(0, 2)),
              Map.entry("minPopWaitTime", List.of(0, 200)),
              Map.entry("retentionEnabled", List.of(true)),
              Map.entry("retentionSeconds", List.of(20, 500)),
              Map.entry("completedRetentionSeconds", List.of(3)),
              Map.entry("maxWaitTimeSeconds", List.of(0, 40)),
              Map.entry("encryptionEnabled", List.of(false, true)),
              Map.entry("dedupWindowSeconds", List.of(0, 10)),
              Map.entry("retentionSinkHold", List.of("", "sink")),
              Map.entry("retentionSinkHoldMaxSeconds", List.of(60)),
              Map.entry("priority", List.of(0, 1)),
              Map.entry("ttl", List.of(15, 600)),
              Map.entry("maxSize", List.of(0, 8)),
              Map.entry("retryDelay", List.of(0, 700, 8_000)),
              Map.entry("backPressure", List.of(false, true)),
              Map.entry("retryLimitCounts", List.of("failures", "deliveries", "deliveries")),
              Map.entry("leaseDurability", List.of("strict", "relaxed")),
              Map.entry("delivery", List.of("span", "shared", "ordered", "jobs")),
              Map.entry("partitionConcurrency", List.of(1, 3)),
              Map.entry("partitionRate", List.of(2, 5)),
              Map.entry("partitionRateSeconds", List.of(3, 20)),
              Map.entry("retryDelayMax", List.of(0, 20_000)),
              Map.entry("emptyPartitionSeconds", List.of(10)),
              Map.entry(
                  "paused",
                  List.of(
                      QueueOptions.Paused.NOTHING,
                      QueueOptions.Paused.NOTHING,
                      new QueueOptions.Paused(true, false),
                      new QueueOptions.Paused(false, true)))));

  private DrawnOptions() {}

  /** One option with one of its values. */
  static ObjectNode draw(Choices choices) {
    return draw(choices, choices.pick("option", List.copyOf(VALUES.keySet())));
  }

  static ObjectNode draw(Choices choices, String name) {
    return Json.mapper().valueToTree(Map.of(name, choices.pick(name, VALUES.get(name))));
  }
}
