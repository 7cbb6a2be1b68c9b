package dev.queencell.broker.engine.rule;

import static dev.queencell.broker.engine.OptionRefusedException.require;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.QueueOptions;
import tools.jackson.databind.node.ObjectNode;

/**
 * Validates that a queue's options are compatible with its delivery mode (whether consumers lease
 * runs of a partition's messages or single ones) and with each other. Stateless.
 */
public final class DeliveryOptions {
  private DeliveryOptions() {}

  /**
   * Validates the options that result from a configure call.
   *
   * @throws OptionRefusedException naming both options and the reason
   */
  static void check(QueueOptions options, ObjectNode changes) {
    checkDeliverable(options, changes);
    require(
        options.retryDelayMax() <= 0 || options.retryDelayMax() >= options.retryDelay(),
        "retryDelayMax must be 0, or at least options.retryDelay (%d ms)"
            .formatted(options.retryDelay()));
    if (options.delivery() == SPAN) {
      var why = "only \"jobs\", \"shared\" and \"ordered\" lease single messages";
      require(options.partitionConcurrency() <= 0, refusal("partitionConcurrency", options, why));
      require(options.partitionRate() <= 0, refusal("partitionRate", options, why));
    } else {
      require(
          options.windowBuffer() <= 0,
          refusal(
              "windowBuffer", options, "it gathers a batch for one consumer; use minPopWaitTime"));
      require(
          !options.relaxesLeases(),
          refusal(
              "leaseDurability \"relaxed\"",
              options,
              "the lease and the count of each message are always durable"));
    }
  }

  /**
   * Refuses options under which messages would expire before they are due. A long {@code
   * windowBuffer} is no conflict, since enough waiting messages end a window at once. A stored
   * conflict is accepted until a call sends one of its two options again.
   */
  private static void checkDeliverable(QueueOptions options, ObjectNode changes) {
    checkAtMostAYear("delayedProcessing", options.delayedProcessing(), changes);
    checkAtMostAYear("windowBuffer", options.windowBuffer(), changes);
    int delay = options.delayedProcessing();
    boolean sent = changes.hasNonNull("delayedProcessing");
    boolean retentionSent =
        changes.hasNonNull("retentionSeconds") || changes.hasNonNull("retentionEnabled");
    // SQS accepts a delay beyond the retention.
    if (options.retentionEnabled() && options.sqs() == null && (sent || retentionSent)) {
      checkDelay(delay, "retentionSeconds", options.retentionSeconds());
    }
    if (sent || changes.hasNonNull("maxWaitTimeSeconds")) {
      checkDelay(delay, "maxWaitTimeSeconds", options.maxWaitTimeSeconds());
    }
  }

  private static void checkAtMostAYear(String option, int seconds, ObjectNode changes) {
    require(
        !changes.hasNonNull(option) || seconds <= Limits.DELAY_SECONDS_MAX,
        "%s must be at most %d seconds".formatted(option, Limits.DELAY_SECONDS_MAX));
  }

  private static void checkDelay(int delaySeconds, String ending, int endSeconds) {
    require(
        endSeconds <= 0 || delaySeconds < endSeconds,
        ("delayedProcessing must be less than %d seconds, or options.%s more than %d seconds:"
                + " messages would be too old before they are delivered")
            .formatted(endSeconds, ending, delaySeconds));
  }

  /**
   * Why a queue refuses an item whose delay would stop all messages that name no partition; null
   * when it takes the item.
   */
  public static String delayRefusal(QueueOptions options, PushItem item) {
    boolean blocks =
        item.delaySeconds() > 0
            && item.partition().equals(PushItem.DEFAULT_PARTITION)
            && options.delivery() == SPAN;
    return blocks
        ? "a delayed message would block all later ones in the partition Default; declare the queue"
            + " with delivery \"jobs\", name a partition, set a timer, or delay all messages with"
            + " the option delayedProcessing"
        : null;
  }

  /** Why a queue can't take the option that chooses its mode, beside a group of the other one. */
  public static String choiceRefusal(QueueOptions options, String group, DeliveryMode delivery) {
    var ofSpans = options.windowBuffer() > 0 ? "windowBuffer" : "leaseDurability \"relaxed\"";
    var ofJobs = options.partitionRate() > 0 ? "partitionRate" : "partitionConcurrency";
    return ("options.%s can't be combined with delivery \"%s\", which the consumer group %s has;"
            + " send delivery \"%s\" too, with the scope admin, to change all groups")
        .formatted(options.needsSpans() ? ofSpans : ofJobs, delivery, group, options.delivery());
  }

  /** Why a group of a queue can't conflate; null when it can. */
  public static String conflationRefusal(QueueOptions options) {
    return options.delivery() == SPAN
        ? null
        : refusal("conflation", options, "it completes messages that nobody has acknowledged");
  }

  /** Why a stream can't read a queue; null when it can. */
  public static String cycleRefusal(QueueOptions options) {
    return options.delivery() == SPAN
        ? null
        : refusal("a stream's cycle", options, "its state needs one consumer for each partition");
  }

  private static String refusal(String what, QueueOptions options, String why) {
    return "%s can't be combined with delivery \"%s\": %s".formatted(what, options.delivery(), why);
  }
}
