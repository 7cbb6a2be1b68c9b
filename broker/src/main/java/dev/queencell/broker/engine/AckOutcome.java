package dev.queencell.broker.engine;

/**
 * The result of one acknowledgement.
 *
 * @param error null on success, else the text that clients of Queen MQ expect
 * @param leaseReleased this call ended the lease of its group on its partition
 * @param deadLettered its message became a dead letter
 * @param noop completed before, nothing changed
 * @param conflated messages completed undelivered, because the group takes only a partition's
 *     newest; -1 for any other lease
 */
public record AckOutcome(
    boolean success,
    String error,
    boolean leaseReleased,
    boolean deadLettered,
    boolean noop,
    long conflated) {
  public static final String CONSUMER_NOT_FOUND = "consumer not found";
  public static final String LEASE_INVALID = "invalid or expired lease";
  public static final String ALREADY_COMMITTED =
      "already committed: the cursor moved past this message before this ack";
  public static final String UNRESOLVABLE =
      "unresolvable: transaction not in the ack window (hash purged or never pushed);"
          + " if leased, the message redelivers";
  public static final String BEHIND_FAILURE =
      "not done: a message before it failed in the same call; it redelivers";
  public static final String CONTRADICTED =
      "not done: the same call reports this message as failed";
  public static final String FLUSH_FAILED = "ack flush failed; lease will expire and redeliver";
  public static final String NOT_OWNED = "partition not owned by tenant";
  public static final String DLQ_REJECTED = "dlq rejected";

  public AckOutcome(
      boolean success, String error, boolean leaseReleased, boolean deadLettered, boolean noop) {
    this(success, error, leaseReleased, deadLettered, noop, -1);
  }

  public AckOutcome withConflated(long positions) {
    return new AckOutcome(success, error, leaseReleased, deadLettered, noop, positions);
  }

  public static AckOutcome refused(String error) {
    return new AckOutcome(false, error, false, false, false);
  }

  public static String noUuid(String partitionId) {
    return "invalid input syntax for type uuid: \"" + partitionId + "\"";
  }
}
