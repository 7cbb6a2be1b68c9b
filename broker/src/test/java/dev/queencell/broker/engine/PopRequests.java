package dev.queencell.broker.engine;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.storage.Caller;
import java.time.Instant;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** Builds pop requests for tests. */
public final class PopRequests {
  private PopRequests() {}

  /** A pop that sets its own width, does not conflate, and names no lease. */
  public static PopRequest plain(
      UUID tenant,
      String queue,
      String partition,
      String namespace,
      String task,
      String group,
      int batch,
      int partitions,
      boolean autoAck,
      long waitMs,
      int leaseSeconds,
      boolean fromNew,
      Instant from) {
    return new PopRequest(
        tenant,
        new PopRequest.Source(queue, partition, namespace, task),
        new PopRequest.Subscriber(group, fromNew, from, false, false),
        new PopRequest.Batch(batch, partitions, PopRequest.Width.SENT),
        new PopRequest.Lease(autoAck, leaseSeconds, null, Caller.UNKNOWN),
        waitMs,
        PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT)));
  }

  /** The same pop of a worker, which makes a queue "jobs" that nobody has declared or popped. */
  public static PopRequest choosingJobs(PopRequest pop) {
    var plain = pop.subscriber();
    return new PopRequest(
        pop.tenant(),
        pop.source(),
        new PopRequest.Subscriber(
            plain.group(), plain.fromNew(), plain.from(), plain.conflation(), true),
        pop.batch(),
        pop.lease(),
        pop.waitMs(),
        pop.allowed());
  }

  /** The same pop of a tenant whose plan bounds its open messages. */
  public static PopRequest withOpenMax(PopRequest pop, int openMax) {
    return copy(pop, pop.lease().id(), MessageLimits.ordinary(openMax));
  }

  /** The same pop, in half of the cases with a new lease id, as the proxy adds one to each pop. */
  static PopRequest withDrawnLeaseId(PopRequest pop, RandomGenerator random) {
    return pop.autoAck() || random.nextBoolean()
        ? pop
        : copy(pop, new UUID(random.nextLong(), random.nextLong()), pop.limits());
  }

  private static PopRequest copy(PopRequest pop, UUID leaseId, MessageLimits limits) {
    var lease = pop.lease();
    var allowed = pop.allowed();
    return new PopRequest(
        pop.tenant(),
        pop.source(),
        pop.subscriber(),
        pop.batch(),
        new PopRequest.Lease(lease.autoAck(), lease.seconds(), leaseId, lease.holder()),
        pop.waitMs(),
        new PopRequest.Allowed(allowed.maySubscribe(), allowed.groupsMax(), limits));
  }

  /** A pop for one message that brings a new lease id. */
  static PopRequest namingItsLease(UUID tenant, String queue, String group, long waitMs) {
    return new PopRequest(
        tenant,
        PopRequest.Source.of(queue),
        PopRequest.Subscriber.of(group),
        new PopRequest.Batch(1, 1, PopRequest.Width.SENT),
        new PopRequest.Lease(false, 0, UUID.randomUUID(), Caller.UNKNOWN),
        waitMs,
        PopRequest.Allowed.anyGroup(MessageLimits.ordinary(PlanHeaders.NO_LIMIT)));
  }
}
