package dev.queencell.broker.engine.rule;

import static dev.queencell.broker.engine.rule.OptionsJson.choosing;
import static dev.queencell.broker.engine.rule.OptionsJson.ofGroup;
import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.Declarer;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.OptionTable;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The rules for declaring a queue: a configure call by a key that may produce and consume, but not
 * administer. A producer's first push may create the queue before its worker starts. Nobody has
 * chosen that queue's options, so the worker's declaration may still set them, unless that would
 * remove or hold back messages.
 *
 * <p>Options apply to all partitions. So a {@link Declarer#PARTNER} is held to the harmless ones in
 * a queue that it creates too, and may set no rate: one delivery a day would stop the others. Once
 * the queue has a consumer group, a partner sets nothing: even a harmless option, such as {@code
 * retryLimit}, decides what happens to the messages of the queue's owner.
 */
public final class DeclareRules {
  /** An allow list, so that a new option needs the scope admin until it is added here. */
  private static final Set<String> HARMLESS =
      Set.of(
          "namespace",
          "task",
          "priority",
          "delivery",
          "leaseTime",
          "leaseDurability",
          "retryLimit",
          "retryLimitCounts",
          "retryDelay",
          "retryDelayMax",
          "partitionConcurrency",
          "partitionRate",
          "partitionRateSeconds",
          "minPopWaitTime",
          "dedupWindowSeconds",
          "emptyPartitionSeconds",
          "backPressure",
          "encryptionEnabled");

  private DeclareRules() {}

  /** Whether a caller may create a queue that differs from the defaults in the named options. */
  public static boolean mayCreateWith(Declarer declarer, List<String> options) {
    return declarer == Declarer.WORKER || mayChange(declarer, options);
  }

  /** Whether a caller may change the named options of a queue whose options nobody has chosen. */
  public static boolean mayChange(Declarer declarer, List<String> options) {
    return HARMLESS.containsAll(options)
        && (declarer == Declarer.WORKER || !options.contains("partitionRate"));
  }

  /**
   * The names of the options whose values in force differ. A default that only follows another of
   * them is left out.
   */
  public static List<String> differing(QueueOptions one, QueueOptions other) {
    var inForce = differing(one.inForce(), other.inForce());
    var causes = differingAsStored(one, other).stream().filter(inForce::contains).toList();
    return causes.isEmpty() ? inForce : causes;
  }

  /**
   * The options that a declaration changes. A consumer's choice of the mode must not make a
   * worker's declaration fail, so for that this takes the choice under which fewest differ. For
   * other callers, a difference for any present or future group counts.
   */
  public static List<String> changed(Declarer declarer, QueueOptions before, QueueOptions after) {
    if (declarer == Declarer.WORKER && isModeOpen(before)) {
      return Stream.of(SPAN, JOBS)
          .map(mode -> differing(choosing(before, mode), choosing(after, mode)))
          .min(Comparator.comparingInt(List::size))
          .orElseThrow();
    }
    return changedFor(List.of(SPAN, JOBS), before, after);
  }

  /** The options whose values in force change for a group that has one of some modes. */
  public static List<String> changedFor(
      List<DeliveryMode> modes, QueueOptions before, QueueOptions after) {
    return modes.stream()
        .flatMap(mode -> differing(ofGroup(before, mode), ofGroup(after, mode)).stream())
        .distinct()
        .toList();
  }

  /**
   * The options that a declaration unsets. Even if no value in force changes, the queue would then
   * look as if nobody had chosen them, and the next declaration could set any.
   */
  public static List<String> unset(QueueOptions before, QueueOptions after) {
    JsonNode stored = Json.mapper().valueToTree(after);
    return differingAsStored(before, after).stream()
        .filter(name -> stored.get(name).isNull() || "".equals(stored.get(name).stringValue(null)))
        .toList();
  }

  /** Neither a declaration nor a choice of "span" has settled the queue's mode. */
  public static boolean isModeOpen(QueueOptions options) {
    return !options.declaresDelivery() && options.chosenDelivery() != SPAN;
  }

  private static List<String> differing(JsonNode these, JsonNode those) {
    return OptionTable.ROWS.stream()
        .map(OptionTable.Row::name)
        .filter(name -> !these.get(name).equals(those.get(name)))
        .toList();
  }

  /** The names of the options that differ, also if one is unset and the other has its default. */
  public static List<String> differingAsStored(QueueOptions one, QueueOptions other) {
    JsonNode these = Json.mapper().valueToTree(one);
    JsonNode those = Json.mapper().valueToTree(other);
    return differing(these, those);
  }
}
