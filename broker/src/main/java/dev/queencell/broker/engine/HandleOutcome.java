package dev.queencell.broker.engine;

/** The result of deleting an SQS message, or changing its visibility, by its receipt handle. */
public enum HandleOutcome {
  DONE,
  NO_QUEUE,
  /** The message is gone or given back, or an ordered queue has delivered it again. */
  NOT_HELD,
  /** The queue keeps order, and the lease has ended. */
  EXPIRED,
  /** The deadline would be too long after the delivery. */
  TOO_LONG
}
