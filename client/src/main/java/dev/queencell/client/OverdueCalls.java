package dev.queencell.client;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Tracks the handler calls that are still running after their time limit. Each occupies its thread
 * of the consume loop until it ends, so that no more handlers run than the loop has threads.
 * Thread-safe.
 */
final class OverdueCalls {
  private record Call(String queue, Set<String> orderedPartitions, CompletableFuture<Void> end) {}

  private final Map<Thread, Call> byLoopThread = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> stop = new CompletableFuture<>();

  /** Records that the calling thread's handler keeps running until {@code end}. */
  void add(List<PoppedMessage> batch, CompletableFuture<Void> end) {
    var partitions =
        batch.stream()
            .filter(message -> message.delivery() != DeliveryMode.SHARED)
            .map(PoppedMessage::partitionId)
            .collect(Collectors.toSet());
    byLoopThread.put(Thread.currentThread(), new Call(batch.getFirst().queue(), partitions, end));
  }

  boolean holdsCallingThread() {
    var call = byLoopThread.get(Thread.currentThread());
    return call != null && !call.end.isDone();
  }

  /** Waits until the calling thread's overdue call has ended, or the loop stops. */
  void awaitEnd() {
    var call = byLoopThread.get(Thread.currentThread());
    if (call != null) {
      CompletableFuture.anyOf(call.end, stop).join();
      byLoopThread.remove(Thread.currentThread());
    }
  }

  /** The end of the overdue call that this message must not overtake; null for none. */
  CompletableFuture<Void> endBefore(PoppedMessage message) {
    for (var call : byLoopThread.values()) {
      if (!call.end.isDone() && call.orderedPartitions.contains(message.partitionId())) {
        return call.end;
      }
    }
    return null;
  }

  /** Present while overdue calls hold all threads. */
  Optional<RuntimeException> standstill(int threads) {
    var running = byLoopThread.values().stream().filter(call -> !call.end.isDone()).toList();
    if (running.size() < threads) {
      return Optional.empty();
    }
    var text =
        "all %d handlers of queue %s hang beyond their time limit; no job can start"
            .formatted(threads, running.getFirst().queue);
    return Optional.of(new IllegalStateException(text));
  }

  /** Ends all waits. */
  void stop() {
    stop.complete(null);
  }
}
