package dev.queencell.loader.account;

/**
 * Counters of the consumer-side events that make a broker redeliver messages, and so explain
 * duplicates. A load run's result file has them under these names.
 */
public enum Cause {
  /** Ack requests without a valid response: the outcome of the whole batch is unknown. */
  ACKS_FAILED,
  /** Acks that were refused for another reason than their lease. */
  ACKS_REFUSED,
  /** Acks that were refused with {@code invalid or expired lease}. */
  LEASES_EXPIRED,
  /** Pops whose response was lost: their messages are redelivered when the lease ends. */
  POPS_LOST,
  /** Consumers that crashed while holding a batch. */
  CONSUMER_RESTARTS,
  /** Messages failed on purpose: each is redelivered, with the rest of its partition's batch. */
  NACKED,
  /** Messages that came with an attempt above 1: an observation, which explains nothing. */
  REDELIVERIES,
  /** The most redelivered messages that all of the above can account for. */
  EXPLAINABLE
}
