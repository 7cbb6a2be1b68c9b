package dev.queencell.broker.storage;

/** The per-minute statistics of a queue, in the column order of the table that stores them. */
public enum QueueCount {
  PUSH_REQUESTS,
  PUSH_MESSAGES,
  /** Spans of a partition that were delivered to pops; each is one sample of the lag. */
  POPS,
  POP_MESSAGES,
  POP_EMPTY,
  ACK_REQUESTS,
  ACK_SUCCESS,
  ACK_FAILED,
  TRANSACTIONS,
  CONFLATED,
  DEAD_LETTERS,
  PARTITIONS_CREATED,
  PARTITIONS_DELETED,
  /** Messages deleted by {@code retentionSeconds}, consumed or not. */
  RETENTION_MESSAGES,
  /** Messages deleted by {@code completedRetentionSeconds}. */
  COMPLETED_RETENTION_MESSAGES,
  /** Messages deleted by {@code maxWaitTimeSeconds}. */
  EVICTION_MESSAGES,
  /** How often one of these rules deleted anything. */
  RETENTION_EVENTS,
  /** The sum of the ages of each delivered span's oldest message, in milliseconds. */
  LAG_MILLIS,
  LAG_MILLIS_MAX,
  PARTITION_COUNT,
  /** Consumers waiting when the minute ended. */
  PARKED,
  /** Deliveries from a partition that ended in a failed acknowledgement or an expired lease. */
  FAILURES;

  /** The number of counts. */
  public static final int SIZE = values().length;

  /** Whether intervals are merged by their maximum, not by their sum. */
  boolean isMaximum() {
    return this == LAG_MILLIS_MAX || this == PARTITION_COUNT || this == PARKED;
  }

  /** The index of the count's column. */
  @SuppressWarnings("EnumOrdinal") // The order is the table's, and counting must not cost a map.
  int column() {
    return ordinal();
  }
}
