package dev.queencell.broker.features.timers;

/** Why a planned run of a cron schedule pushed no message. */
enum Skip {
  /** The run fell into an outage. */
  MISSED("missed"),
  /** The previous run's message is not completed. */
  OVERLAP("overlap"),
  QUEUE_FULL("queueFull"),
  QUEUE_PAUSED("queuePaused"),
  /** The tenant may not push, because of its plan or for lack of disk space or memory. */
  BLOCKED("blocked"),
  /** The payload can't be decoded, or can't be encrypted. */
  FAILED("failed");

  /** The name in responses and metrics. */
  final String word;

  Skip(String word) {
    this.word = word;
  }
}
