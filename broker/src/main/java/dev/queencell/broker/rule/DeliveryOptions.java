package dev.queencell.broker.rule;

import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.store.QueueOptions;

/** Options that can't go with a queue's mode of delivery, or with each other. Pure. */
public final class DeliveryOptions {
  private DeliveryOptions() {}

  /**
   * Checks what a configure call makes of a queue's options.
   *
   * @throws OptionRefusedException naming both options and the reason
   */
  static void check(QueueOptions options) {
    if (options.retryDelayMax() > 0 && options.retryDelayMax() < options.retryDelay()) {
      throw new OptionRefusedException(
          "options.retryDelayMax must be 0, or at least options.retryDelay (%d ms)"
              .formatted(options.retryDelay()));
    }
    if (options.leasesSpans()) {
      var why = "only \"shared\" and \"ordered\" lease single messages";
      refuseIf(options.partitionConcurrency() > 0, "options.partitionConcurrency", options, why);
      refuseIf(options.partitionRate() > 0, "options.partitionRate", options, why);
    } else {
      refuseIf(
          options.windowBuffer() > 0,
          "options.windowBuffer",
          options,
          "it gathers a batch for one consumer; use minPopWaitTime");
      refuseIf(
          options.relaxesLeases(),
          "options.leaseDurability \"relaxed\"",
          options,
          "the lease and the count of each message are always durable");
    }
  }

  /** Why a group of a queue can't conflate; null when it can. */
  public static String conflationRefusal(QueueOptions options) {
    return options.leasesSpans()
        ? null
        : refusal("conflation", options, "it completes messages that nobody has acknowledged");
  }

  /** Why a stream can't read a queue; null when it can. */
  public static String cycleRefusal(QueueOptions options) {
    return options.leasesSpans()
        ? null
        : refusal("a stream's cycle", options, "its state needs one consumer for each partition");
  }

  private static void refuseIf(boolean asked, String what, QueueOptions options, String why) {
    if (asked) {
      throw new OptionRefusedException(refusal(what, options, why));
    }
  }

  private static String refusal(String what, QueueOptions options, String why) {
    return "%s can't go with delivery \"%s\": %s".formatted(what, options.delivery(), why);
  }
}
