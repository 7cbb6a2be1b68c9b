package dev.queencell.loader.account;

/** Mishaps of consumers that make a broker deliver again, under their names in a run's record. */
public enum Cause {
  /** Ack requests without a good answer: none of the batch is certain. */
  ACKS_FAILED,
  /** Acks that were refused for another reason than their lease. */
  ACKS_REFUSED,
  /** Acks that were answered {@code invalid or expired lease}. */
  LEASES_EXPIRED,
  /** Pops whose answer was lost: their messages come again when the lease ends. */
  POPS_LOST,
  /** Consumers that died with a batch in hand. */
  CONSUMER_RESTARTS,
  /** Messages failed on purpose: each comes again, with the rest of its partition's batch. */
  NACKED,
  /** Messages that came with an attempt above 1: an observation, which explains nothing. */
  REDELIVERIES,
  /** The most redelivered messages that all of the above can account for. */
  EXPLAINABLE
}
