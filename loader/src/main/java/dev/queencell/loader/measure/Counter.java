package dev.queencell.loader.measure;

/** The counters of messages and requests that a load run keeps. */
public enum Counter {
  /** Messages due by the schedule. */
  OFFERED,
  /** Messages due at the cap on requests in flight: never sent. */
  SHED,
  /** Messages that the server accepted. */
  ACCEPTED,
  /** Messages whose push failed. */
  PUSH_FAILED,
  /** First deliveries. */
  DELIVERED,
  /** Deliveries that were not a message's first. */
  REPEATED,
  ACKED,
  PUSH_REQUESTS,
  POP_REQUESTS,
  EMPTY_POPS,
  ACK_REQUESTS,
  PAYLOAD_BYTES_PUSHED,
  PAYLOAD_BYTES_DELIVERED
}
