package dev.queencell.api.route;

/**
 * The kind of operation that a route performs, where the proxy needs that to count, limit or retry
 * its requests.
 */
public enum Operation {
  PUSH,
  TRANSACTION,
  POP,
  FETCH,
  /** Looks one job up: a search that every scope allows. */
  JOB_STATE,
  ACK,
  RENEWAL,
  CONFIGURE,
  QUEUE_DELETE,
  /** Sets a queue's target, and may create the queue. */
  TARGET_PUT,
  /** Reads one target or all, whose description says it if the proxy calls none. */
  TARGET_GET,
  DLQ_REPLAY,
  DLQ_REPLAY_JOB,
  DLQ_RETRY,
  STREAMS_CYCLE,
  TRACES_WRITE,
  KV_BATCH,
  KV_PUT,
  /** Reads or deletes the key in its path. */
  KV_KEY,
  TIMERS_BATCH,
  EPHEMERAL_PUSH,
  EPHEMERAL_POP,
  /** An action on one message or lease, which the audit trail also holds when a key makes it. */
  INTERVENTION,
  EPHEMERAL_ACK,
  /** The proxy requests the tenant's view of the OpenAPI document from the broker. */
  API_DOCUMENT,
  /** A monitoring system reads the tenant's metrics. */
  SCRAPE,
  /** A {@code Get…} or {@code List…} action of SQS. */
  SQS_LOOKUP,
  /** A health check, which any key may make, and which waits for no unavailable broker. */
  HEALTH,
  /** The proxy only forwards it. */
  NONE;

  /**
   * True for operations that a push block stops whatever their bodies say. Transactions, cycles and
   * batches of state may grow nothing, so their bodies decide.
   */
  public boolean alwaysGrows() {
    return switch (this) {
      case PUSH, DLQ_REPLAY, DLQ_REPLAY_JOB, DLQ_RETRY, EPHEMERAL_PUSH, KV_PUT -> true;
      default -> false;
    };
  }

  /** True for the operations of most requests: these need no thread and can go over a link. */
  public boolean isFrequent() {
    return switch (this) {
      case PUSH, POP, ACK, RENEWAL, TRANSACTION, KV_BATCH, KV_PUT, KV_KEY -> true;
      default -> false;
    };
  }
}
