package dev.queencell.broker.engine;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.storage.Caller;
import java.time.Instant;
import java.util.UUID;

/**
 * A consumer's request for messages (a pop).
 *
 * @param waitMs how long to park when there is nothing; 0 responds at once
 */
public record PopRequest(
    UUID tenant,
    Source source,
    Subscriber subscriber,
    Batch batch,
    Lease lease,
    long waitMs,
    Allowed allowed) {

  /** The default consumer group. */
  public static final String QUEUE_MODE = "__QUEUE_MODE__";

  /**
   * Where a pop reads.
   *
   * @param queue null for a discovery pop, which reads all queues labelled with {@code namespace}
   *     and {@code task}
   * @param partition null: the broker picks
   * @param namespace null or empty for any
   * @param task null or empty for any
   */
  public record Source(String queue, String partition, String namespace, String task) {
    public static Source of(String queue) {
      return new Source(queue, null, null, null);
    }
  }

  /**
   * The consumer group that pops, and how it subscribes if it is new.
   *
   * @param group never null; {@link PopRequest#QUEUE_MODE} when the client named none
   * @param fromNew whether it starts after the stored messages
   * @param from the instant at which it starts, or null
   * @param conflation whether it takes only the newest message of a partition
   * @param choosesJobs whether its first pop makes the group "jobs", and not "span", in a queue
   *     without a mode
   */
  public record Subscriber(
      String group, boolean fromNew, Instant from, boolean conflation, boolean choosesJobs) {
    /** A group that reads all stored messages. */
    public static Subscriber of(String group) {
      return new Subscriber(group, false, null, false, false);
    }
  }

  /**
   * How much a pop takes.
   *
   * @param messages at least 1
   * @param partitions the most to take from; 0 or less: no cap
   * @param width who chooses that number
   */
  public record Batch(int messages, int partitions, Width width) {}

  /** How the maximum number of partitions that one pop takes messages from is chosen. */
  public enum Width {
    /** The caller. */
    SENT,
    /** The default; a conflating group takes as many as its batch holds. */
    DEFAULT,
    /** The engine, by how many partitions are ready and how many consumers wait for them. */
    AUTOPILOT,
    /** The default; what autopilot would have chosen is counted. */
    SHADOW
  }

  /**
   * How the consumer holds its messages.
   *
   * @param autoAck they are completed at once, without a lease
   * @param seconds 0 or less: the queue's own
   * @param id null: the writer mints one. A pop that is repeated with the same id returns the
   *     messages of its lost response
   */
  public record Lease(boolean autoAck, int seconds, UUID id, Caller holder) {}

  /**
   * What the caller's key and plan allow.
   *
   * @param maySubscribe whether it may subscribe the group to all partitions of the queue
   * @param groupsMax the pop makes no group beyond so many of its tenant
   */
  public record Allowed(boolean maySubscribe, int groupsMax, MessageLimits limits) {
    public static Allowed anyGroup(MessageLimits limits) {
      return new Allowed(true, PlanHeaders.NO_LIMIT, limits);
    }
  }

  /** A pop in queue mode for some messages, from as many partitions as that takes. */
  public static PopRequest ofMessages(
      UUID tenant,
      String queue,
      int batch,
      long waitMs,
      UUID leaseId,
      Caller caller,
      MessageLimits limits) {
    return new PopRequest(
        tenant,
        Source.of(queue),
        Subscriber.of(QUEUE_MODE),
        new Batch(batch, 0, Width.SENT),
        new Lease(false, 0, leaseId, caller),
        waitMs,
        Allowed.anyGroup(limits));
  }

  /**
   * Whether the pop subscribes its group to all partitions. Conflation is stored with the
   * subscription, so a pop of one partition subscribes if it asks for that.
   */
  public boolean subscribes() {
    return source.partition == null || subscriber.conflation;
  }

  /**
   * Whether a new subscription gets all stored messages. Of the default group's pops, only the
   * deliverer's may choose another start.
   */
  public boolean subscribesToAll() {
    return (group().equals(QUEUE_MODE) && !limits().isForTarget())
        || (subscriber().from() == null && !subscriber().fromNew());
  }

  public String queue() {
    return source.queue;
  }

  public String partition() {
    return source.partition;
  }

  public String group() {
    return subscriber.group;
  }

  public boolean autoAck() {
    return lease.autoAck;
  }

  public MessageLimits limits() {
    return allowed.limits;
  }
}
