package dev.queencell.broker.rule;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.store.QueueOptions;
import tools.jackson.databind.node.ObjectNode;

/**
 * Options that together let nothing ever be delivered: messages would be gone, or too old, before
 * they may be seen. A long {@code windowBuffer} is no such option, since enough waiting messages
 * end a window at once. A stored conflict is accepted until a call sends one of its two options
 * again. Pure.
 */
final class Undeliverable {
  private Undeliverable() {}

  /**
   * Checks what a configure call makes of a queue's options.
   *
   * @throws OptionRefusedException naming both options and what is accepted
   */
  static void check(QueueOptions options, ObjectNode changes) {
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
    if (changes.hasNonNull(option) && seconds > Limits.DELAY_SECONDS_MAX) {
      throw new OptionRefusedException(
          "options.%s must be at most %d seconds".formatted(option, Limits.DELAY_SECONDS_MAX));
    }
  }

  private static void checkDelay(int delaySeconds, String ending, int endSeconds) {
    if (endSeconds > 0 && delaySeconds >= endSeconds) {
      throw new OptionRefusedException(
          ("options.delayedProcessing must be less than %d seconds, or options.%s more than %d:"
                  + " messages would be too old before they are delivered")
              .formatted(endSeconds, ending, delaySeconds));
    }
  }
}
