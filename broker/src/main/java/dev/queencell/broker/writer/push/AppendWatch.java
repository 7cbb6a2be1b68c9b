package dev.queencell.broker.writer.push;

import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Wakes long-polling fetch requests when a message is appended to a partition that they wait for. A
 * woken request queries the writer again, so it sees the append only after its commit. With no
 * waiting request, an appended batch costs one test for an empty map. Thread-safe.
 */
public final class AppendWatch {
  /** Identifies a partition by name, because a fetch may wait before the partition exists. */
  public record Name(UUID tenant, String queue, String partition) {}

  private final Map<Name, Set<Runnable>> readers = new ConcurrentHashMap<>(); // The fetches.

  /**
   * Completes {@code woken} at the next append to one of the partitions, at the deletion of its
   * queue, or when the writer ends. A reader leaves by completing {@code woken} itself. Called on
   * the writer's thread.
   */
  public void watch(List<Name> partitions, CompletableFuture<Void> woken) {
    Runnable wake = () -> woken.complete(null);
    for (var partition : partitions) {
      readers.compute(
          partition,
          (key, known) -> {
            var waiting = known == null ? ConcurrentHashMap.<Runnable>newKeySet() : known;
            waiting.add(wake);
            return waiting;
          });
    }
    var _ = woken.thenRun(() -> partitions.forEach(partition -> leave(partition, wake)));
  }

  private void leave(Name partition, Runnable wake) {
    readers.computeIfPresent(
        partition, (key, waiting) -> waiting.remove(wake) && waiting.isEmpty() ? null : waiting);
  }

  public void wakeFetchesOf(Partition partition) {
    if (!readers.isEmpty()) {
      var queue = partition.queue.key;
      wake(new Name(queue.tenant(), queue.name(), partition.name));
    }
  }

  public void wakeFetchesOf(Queue queue) {
    wakeFetchesIf(
        name -> name.tenant.equals(queue.tenant()) && name.queue.equals(queue.key.name()));
  }

  public void wakeFetchesIf(Predicate<Name> matches) {
    readers.keySet().stream().filter(matches).forEach(this::wake);
  }

  private void wake(Name partition) {
    readers.getOrDefault(partition, Set.of()).forEach(Runnable::run);
  }
}
