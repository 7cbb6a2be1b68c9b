package dev.queencell.client;

/**
 * How a queue leases its messages to consumers: a partition at a time, or each message on its own.
 * This is the queue option {@code delivery}.
 */
public enum DeliveryMode {
  /** One consumer holds a partition, and an ack completes all messages before it too. */
  SPAN,
  /**
   * Order only where a partition is named: {@code Default} is {@link #SHARED}, and any other is
   * {@link #ORDERED}. A worker gives this mode to a queue that nobody has declared or popped.
   */
  JOBS,
  /** Many consumers work on a partition; each message has its own lease, retries and delay. */
  SHARED,
  /** A partition's messages come in order, and each has its own lease and ack. */
  ORDERED
}
