package dev.queencell.broker.ephemeral;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.ephemeral.EphemeralQueue.Popped;
import dev.queencell.broker.http.MissingFeatures;
import dev.queencell.broker.http.Query;
import dev.queencell.platform.Interrupts;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * One pop, on its request's thread. A waiting pop stands in its group's line and sleeps until it is
 * woken, a lease ends, its window closes or its time is over.
 */
final class EphemeralPop implements AutoCloseable {
  final String name;

  private final EphemeralQueues queues;
  private final UUID tenant;
  private final String partition;
  private final String groupName;
  private final int batch;
  private final boolean autoAck;
  private final long deadlineNanos;
  private final Semaphore woken = new Semaphore(0);

  /** The group in whose line it stands, or null. */
  private Subscription line;

  private long windowEndNanos = Long.MAX_VALUE;
  private long wakeNanos;
  private List<Popped> taken = List.of();
  private volatile boolean gone;

  EphemeralPop(EphemeralQueues queues, UUID tenant, Query query, int timeoutDefaultMs) {
    MissingFeatures.refuse(query);
    this.queues = queues;
    this.tenant = tenant;
    name = EphemeralBody.name(query.text("queue"), "queue", null);
    partition = EphemeralBody.name(query.text("partition"), "partition", Subscription.ANY);
    groupName = EphemeralBody.name(query.text("group"), "group", PopRequest.QUEUE_MODE);
    batch = Math.clamp(query.integer("batch", 1), 1, Limits.BATCH_MAX);
    autoAck = query.flag("autoAck");
    int timeoutMs = Math.clamp(query.integer("timeout", timeoutDefaultMs), 0, Options.WAIT_MS_MAX);
    deadlineNanos =
        queues.now() + (query.flag("wait") ? TimeUnit.MILLISECONDS.toNanos(timeoutMs) : 0);
  }

  /** Takes the messages that are due; false when the pop has to {@link #await} more. */
  boolean start() {
    return queues.use(tenant, name, this::attempt);
  }

  /** Waits. The deletion of the queue ends the wait, as does {@code over} once the pop is woken. */
  void await(BooleanSupplier over) {
    boolean done = over.getAsBoolean();
    while (!done) {
      Interrupts.await(() -> woken.tryAcquire(wakeNanos - queues.now(), TimeUnit.NANOSECONDS));
      woken.drainPermits();
      boolean ended = gone || Thread.currentThread().isInterrupted();
      done = ended || over.getAsBoolean() || queues.find(tenant, name, this::attempt).orElse(true);
    }
  }

  private boolean attempt(EphemeralQueue queue, long now, LongConsumer room) {
    var group = queue.subscribe(groupName, now, room);
    var due = group.due(partition, batch);
    var window = queue.options.windowBuffer();
    windowEndNanos =
        due.isEmpty()
            ? Long.MAX_VALUE
            : Math.min(windowEndNanos, now + TimeUnit.MILLISECONDS.toNanos(window.ms()));
    long endNanos = Math.min(deadlineNanos, windowEndNanos);
    boolean enough = due.size() == batch || (window.count() > 0 && due.size() >= window.count());
    if (enough || now >= endNanos) {
      taken = queue.take(group, due, autoAck, now);
      return true;
    }
    group.join(partition, woken);
    line = group;
    wakeNanos = Math.min(endNanos, group.nextLeaseEndNanos());
    return false;
  }

  List<Popped> taken() {
    return taken;
  }

  /** The client has left: the pop takes nothing any more. From any thread. */
  void abandon() {
    gone = true;
    woken.release();
  }

  @Override
  public void close() {
    if (line != null) {
      queues.leave(line, partition, woken);
    }
  }
}
