package dev.queencell.api.sqs;

import dev.queencell.api.plan.PlanHeaders;

/**
 * The names of the HTTP headers of SQS, and of the internal ones for SQS calls between proxy and
 * broker. The proxy sends who signed the request, and the limits of the tenant's plan; the broker
 * returns the counts to meter, so that the proxy never reads a response's body. No internal one
 * passes from or to the client.
 */
public final class SqsHeaders {
  public static final String TARGET = "X-Amz-Target";
  public static final String TRACE_ID = "X-Amzn-Trace-Id";
  public static final String REQUEST_ID = "x-amzn-RequestId";
  public static final String QUERY_ERROR = "x-amzn-query-error";

  /** The action whose scope the proxy has checked. The broker runs it, whatever the body says. */
  public static final String ACTION = "x-queen-sqs-action";

  /** The scheme and host that the client used, with which queue URLs begin. */
  public static final String ORIGIN = "x-queen-sqs-origin";

  /** The region of the signature, for ARNs. */
  public static final String REGION = "x-queen-sqs-region";

  /** The id of the key pair, for {@code SenderId}. */
  public static final String SENDER = "x-queen-sqs-sender";

  /** Lowers the number of messages of a receive. */
  public static final String BATCH_MAX = "x-queen-sqs-batch-max";

  /** Lowers the wait of a receive. */
  public static final String WAIT_MS_MAX = "x-queen-sqs-wait-ms-max";

  // The plan's limits that the broker applies. A missing field means no limit.
  public static final String QUEUES_MAX = PlanHeaders.QUEUES_MAX;
  public static final String PAYLOAD_BYTES_MAX = "x-queen-max-payload-bytes";
  public static final String RETENTION_SECONDS_MAX = "x-queen-max-retention-seconds";
  public static final String MESSAGE_GROUPS_MAX = PlanHeaders.MESSAGE_GROUPS_MAX;
  public static final String OPEN_MESSAGES_MAX = PlanHeaders.OPEN_MESSAGES_MAX;

  /** In a response: the messages that were stored or delivered, or that a move task will move. */
  public static final String MESSAGES = "x-queen-sqs-messages";

  /** Of an {@code OverLimit}: {@code queues} or {@code message_groups}. */
  public static final String LIMIT = "x-queen-sqs-limit";

  private SqsHeaders() {}
}
