package dev.queencell.client;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;

/**
 * What the messages of one pop have in common: where they come from, and the worker that handles
 * them. Thread-safe.
 *
 * @param queue empty for a pop by namespace or task
 * @param group empty for consumers without a group
 * @param worker null for a pop that the application has made itself
 */
record PopOrigin(String queue, String group, Worker worker) {
  /** Commits {@link Message#complete}. */
  interface Completer {
    void complete(PoppedMessage job, List<NewMessage> followUps, Riders state);
  }

  /**
   * The worker's side of a pop.
   *
   * @param completedRows the messages that their handlers have completed, and that need no ack
   * @param completeNanos by row, how long {@link Message#complete} took, once it has ended
   */
  record Worker(
      Completer completer,
      BooleanSupplier stopping,
      Set<Integer> completedRows,
      Map<Integer, Future<Long>> completeNanos) {}

  PopOrigin(String queue, String group) {
    this(queue, group, null);
  }

  PopOrigin handledBy(Completer completer, BooleanSupplier stopping) {
    return new PopOrigin(
        queue,
        group,
        new Worker(completer, stopping, ConcurrentHashMap.newKeySet(), new ConcurrentHashMap<>()));
  }
}
