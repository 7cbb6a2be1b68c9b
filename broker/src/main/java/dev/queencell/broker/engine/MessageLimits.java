package dev.queencell.broker.engine;

import dev.queencell.broker.storage.SqsOptions;
import java.util.function.Function;

/**
 * The parameters of a pop that apply to queues with a lease for each message. A queue that leases
 * offset ranges uses only {@code leaseSeconds}.
 *
 * @param openMax the pop takes no new message once its tenant has so many delivered or set aside,
 *     but uncompleted
 * @param leaseSeconds the exact length of the leases, also 0; or {@link #QUEUE_LEASE}
 * @param passesDelayed on an unordered ({@code shared}) queue, a message whose own delay is not
 *     over is set aside, so that later ones pass it; false for partitions whose messages fall due
 *     in order
 * @param redrive when a message moves to a dead-letter queue; null for none
 * @param deferredBytesMax what the tenant's messages that wait only in database rows may take in
 *     all
 * @param targetRevision of the queue's target, if the pop is the deliverer's; else 0
 */
public record MessageLimits(
    int openMax,
    int leaseSeconds,
    boolean passesDelayed,
    Redrive redrive,
    long deferredBytesMax,
    long targetRevision) {
  /** The limits of a consumer's pop, without a bound on deferred messages. */
  public MessageLimits(int openMax, int leaseSeconds, boolean passesDelayed, Redrive redrive) {
    this(openMax, leaseSeconds, passesDelayed, redrive, Long.MAX_VALUE, 0);
  }

  /** The same limits for a tenant whose deferred messages may take so many stored bytes. */
  public MessageLimits deferring(long bytesMax) {
    return new MessageLimits(
        openMax, leaseSeconds, passesDelayed, redrive, bytesMax, targetRevision);
  }

  /** The same limits for the deliverer, which calls this revision of the queue's target. */
  public MessageLimits ofTarget(long revision) {
    return new MessageLimits(
        openMax, leaseSeconds, passesDelayed, redrive, deferredBytesMax, revision);
  }

  public boolean isForTarget() {
    return targetRevision != 0;
  }

  /** The lease of an ordinary pop: the request's, or else the queue's. */
  public static final int QUEUE_LEASE = -1;

  /** The limits of an ordinary pop. */
  public static MessageLimits ordinary(int openMax) {
    return new MessageLimits(openMax, QUEUE_LEASE, true, null);
  }

  /**
   * A redrive policy: a message that has reached {@code deliveriesMax} moves to another queue of
   * the tenant, in one commit, instead of being delivered again. While that queue is missing or
   * takes no pushes, the message is delivered.
   *
   * @param moved makes the message to append; runs on the writer's thread, and must not throw
   */
  public record Redrive(String toQueue, int deliveriesMax, Function<Received, PushItem> moved) {
    /**
     * The redrive of a queue's {@code RedrivePolicy}; null when it has none.
     *
     * @param sqs null for a native queue
     */
    public static Redrive ofPolicy(String queueName, SqsOptions sqs) {
      var policy = sqs == null ? null : sqs.redrive();
      return policy == null
          ? null
          : new Redrive(
              policy.target(),
              policy.maxReceiveCount(),
              message -> new RedriveHistory(queueName, message).redriven(policy.target()));
    }
  }
}
