package dev.queencell.broker.timers;

/** Why a planned run of a schedule has made no message. */
enum Skip {
  /** The run fell into an outage. */
  MISSED("missed"),
  /** The last run is not completed. */
  OVERLAP("overlap"),
  QUEUE_FULL("queueFull"),
  QUEUE_PAUSED("queuePaused"),
  /** The tenant may not push, by its plan or for want of disk space or memory. */
  BLOCKED("blocked"),
  /** The payload can't be opened, or can't be encrypted. */
  FAILED("failed");

  /** The name in answers and metrics. */
  final String word;

  Skip(String word) {
    this.word = word;
  }
}
