package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.api.http.LongPoll;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.ThreadExchange;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.features.ephemeral.EphemeralQueue.Popped;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * One pop from an ephemeral (in-memory) queue, run on its request's thread. A waiting pop queues in
 * its consumer group and sleeps in a {@link LongPoll} until it is woken, a lease expires, its
 * batching window closes or it times out.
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

  /** Completed when another attempt may succeed; each sleep has a new one. */
  private volatile CompletableFuture<Void> woken = new CompletableFuture<>();

  /** One object for all sleeps, so that the pop keeps its position among the waiting ones. */
  private final Runnable wake = this::wakeUp;

  /** The group in which the pop is queued; null until it waits. */
  private Subscription queuedIn;

  private long windowEndNanos = Long.MAX_VALUE;
  private long wakeNanos;
  private List<Popped> taken = List.of();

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

  /**
   * Waits until the pop has its messages, its client disconnects, or its queue is deleted.
   *
   * @param over ends the wait too; is checked whenever the pop is woken
   */
  void await(ThreadExchange exchange, BooleanSupplier over) {
    boolean done = over.getAsBoolean();
    while (!done && LongPoll.sleep(exchange, woken, wakeNanos - queues.now())) {
      woken = new CompletableFuture<>();
      done = over.getAsBoolean() || queues.find(tenant, name, this::attempt).orElse(true);
    }
  }

  private void wakeUp() {
    woken.complete(null);
  }

  private boolean attempt(EphemeralQueue queue, long now, LongConsumer capacity) {
    var group = queue.subscribe(groupName, now, capacity);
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
    group.join(partition, wake);
    queuedIn = group;
    wakeNanos = Math.min(endNanos, group.nextLeaseEndNanos());
    return false;
  }

  List<Popped> taken() {
    return taken;
  }

  @Override
  public void close() {
    if (queuedIn != null) {
      queues.leave(queuedIn, partition, wake);
    }
  }
}
