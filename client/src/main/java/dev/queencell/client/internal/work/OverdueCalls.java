package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Tracks the handler calls that are still running after their time limit.
 *
 * <p>The first {@code maxOverdue} of them cost the consume loop nothing, so that a few calls which
 * never end don't stop it. Each further one holds a thread of the loop, which bounds the handlers
 * that run at once. A call also holds its partitions, unless their queue keeps no order: for one
 * more time limit, or until it ends if {@code maxOverdue} is 0. Thread-safe.
 */
final class OverdueCalls {
  /**
   * An overdue call.
   *
   * @param release completes when later messages of its partitions may run
   */
  private record Call(String queue, Set<String> partitions, CompletableFuture<Void> release) {}

  private final int maxOverdue;
  private final List<Call> calls = new CopyOnWriteArrayList<>();

  /** One for each call beyond {@code maxOverdue}, with the signal that lets the thread go on. */
  private final Map<Thread, CompletableFuture<Void>> heldThreads = new HashMap<>();

  private final CompletableFuture<Void> stop;

  OverdueCalls(int maxOverdue, CompletableFuture<Void> stop) {
    this.stop = stop;
    this.maxOverdue = maxOverdue;
  }

  /** Records that the calling thread's handler keeps running until {@code end}. */
  synchronized void add(List<Job> batch, Duration limit, CompletableFuture<Void> end) {
    var partitions =
        batch.stream()
            .filter(message -> message.delivery() != DeliveryMode.SHARED)
            .map(Job::partitionId)
            .collect(Collectors.toSet());
    var release =
        maxOverdue == 0
            ? end
            : end.copy()
                .completeOnTimeout(null, TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    var call = new Call(batch.getFirst().queue(), partitions, release);
    var thread = Thread.currentThread();
    calls.add(call);
    if (calls.size() > maxOverdue) {
      heldThreads.put(thread, new CompletableFuture<>());
    }
    var ignored = end.thenRun(() -> ended(call, thread));
  }

  /** Frees the thread that the call has held, or else any other. */
  private synchronized void ended(Call call, Thread caller) {
    calls.remove(call);
    if (!heldThreads.isEmpty()) {
      var freed = heldThreads.containsKey(caller) ? caller : heldThreads.keySet().iterator().next();
      heldThreads.remove(freed).complete(null);
    }
  }

  boolean holdsCallingThread() {
    return holdOfCallingThread() != null;
  }

  /** Waits while the calling thread is held, at most until the loop stops. */
  void awaitPlace() {
    var hold = holdOfCallingThread();
    if (hold != null) {
      CompletableFuture.anyOf(hold, stop).join();
    }
  }

  private CompletableFuture<Void> holdOfCallingThread() {
    if (calls.isEmpty()) {
      return null;
    }
    synchronized (this) {
      return heldThreads.get(Thread.currentThread());
    }
  }

  /** When an overdue call releases this message's partition; null if none holds it. */
  CompletableFuture<Void> releaseOf(Job message) {
    for (var call : calls) {
      if (!call.release.isDone() && call.partitions.contains(message.partitionId())) {
        return call.release;
      }
    }
    return null;
  }

  boolean holdsPartitionOfAny(List<Job> messages) {
    return !calls.isEmpty() && messages.stream().anyMatch(message -> releaseOf(message) != null);
  }

  /** Present while overdue calls hold all threads. */
  synchronized Optional<RuntimeException> standstill(int threads) {
    if (heldThreads.size() < threads) {
      return Optional.empty();
    }
    var text =
        "all %d handlers of queue %s hang beyond their time limit; no job can start"
            .formatted(calls.size(), calls.getFirst().queue);
    return Optional.of(new IllegalStateException(text));
  }
}
