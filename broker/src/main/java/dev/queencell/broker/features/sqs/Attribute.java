package dev.queencell.broker.features.sqs;

import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import java.util.Arrays;
import java.util.Optional;

/**
 * The SQS queue attributes that a client can set, with their types, defaults and bounds. Three of
 * them map to native queue options, which the engine applies and the native API may change too; the
 * others are stored as text.
 */
enum Attribute {
  VISIBILITY_TIMEOUT("VisibilityTimeout", Kind.NUMBER, "30", 0, 43_200),
  DELAY_SECONDS("DelaySeconds", Kind.NUMBER, "0", 0, 900),
  RECEIVE_WAIT_SECONDS("ReceiveMessageWaitTimeSeconds", Kind.NUMBER, "0", 0, 20),
  MAXIMUM_MESSAGE_SIZE("MaximumMessageSize", Kind.NUMBER, "1048576", 1_024, 1_048_576),
  RETENTION_PERIOD("MessageRetentionPeriod", Kind.NUMBER, "345600", 60, 1_209_600),
  REDRIVE_POLICY("RedrivePolicy", Kind.TEXT, null, 0, 1_024),
  REDRIVE_ALLOW_POLICY("RedriveAllowPolicy", Kind.TEXT, null, 0, 4_096),
  MANAGED_ENCRYPTION("SqsManagedSseEnabled", Kind.FLAG, "false", 0, 0),
  POLICY("Policy", Kind.TEXT, null, 0, 20_480),
  KMS_KEY_ID("KmsMasterKeyId", Kind.TEXT, null, 0, 2_048),
  KMS_REUSE_SECONDS("KmsDataKeyReusePeriodSeconds", Kind.NUMBER, null, 60, 86_400),
  FIFO_QUEUE("FifoQueue", Kind.FLAG, "true", 0, 0),
  CONTENT_DEDUPLICATION("ContentBasedDeduplication", Kind.FLAG, "false", 0, 0),
  DEDUPLICATION_SCOPE("DeduplicationScope", Kind.CHOICE, "queue", 0, 0),
  FIFO_THROUGHPUT_LIMIT("FifoThroughputLimit", Kind.CHOICE, "perQueue", 0, 0);

  /** The value type of an SQS queue attribute. An empty {@code TEXT} removes the attribute. */
  enum Kind {
    NUMBER,
    FLAG,
    CHOICE,
    TEXT
  }

  final String wireName;
  final Kind kind;

  /** Null for an attribute that a queue need not have. */
  final String byDefault;

  /** The bounds of a number, or of a text's length. */
  final int min;

  final int max;

  Attribute(String wireName, Kind kind, String byDefault, int min, int max) {
    this.wireName = wireName;
    this.kind = kind;
    this.byDefault = byDefault;
    this.min = min;
    this.max = max;
  }

  /** The attribute of a name, if a queue of this kind has it. */
  static Optional<Attribute> named(String wireName, boolean fifo) {
    return Arrays.stream(values())
        .filter(attribute -> attribute.wireName.equals(wireName) && attribute.appliesTo(fifo))
        .findFirst();
  }

  boolean appliesTo(boolean fifo) {
    return fifo || !(this == FIFO_QUEUE || this == CONTENT_DEDUPLICATION || kind == Kind.CHOICE);
  }

  /** The other value of an attribute that has two: the one that is not its default. */
  String alternative() {
    return this == DEDUPLICATION_SCOPE ? "messageGroup" : "perMessageGroupId";
  }

  /** The attribute's value in a queue; null when the queue does not have it. */
  String of(SqsQueue queue) {
    var options = queue.options();
    return switch (this) {
      case VISIBILITY_TIMEOUT -> Integer.toString(options.leaseTime());
      case RETENTION_PERIOD -> Integer.toString(options.retentionSeconds());
      case MANAGED_ENCRYPTION -> Boolean.toString(options.encryptionEnabled());
      default -> queue.sqs().attributes().getOrDefault(wireName, byDefault);
    };
  }

  int numberOf(SqsQueue queue) {
    return Integer.parseInt(of(queue));
  }

  boolean isDefaultIn(SqsQueue queue) {
    return of(queue).equals(byDefault);
  }
}
