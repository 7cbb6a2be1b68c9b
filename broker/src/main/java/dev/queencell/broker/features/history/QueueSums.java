package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.MessageCounts;
import dev.queencell.broker.engine.History;
import dev.queencell.broker.engine.QueueView;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Adds up the current message, partition and lease counts of a set of queues. The counts are
 * derived from offsets in memory, not by counting rows.
 */
final class QueueSums {
  final List<QueueView> queues = new ArrayList<>();

  /** Live leases of all groups. */
  long leases;

  /** Consumers that wait in a long poll. */
  long parked;

  /** For the whole cell: the totals of the unloaded tenants, whose queues are not listed here. */
  History.Unloaded unloaded = History.Unloaded.NONE;

  void add(History.Activity activity) {
    queues.add(activity.queue());
    parked += activity.parked();
    leases += activity.leases();
  }

  long count() {
    return queues.size() + unloaded.queues();
  }

  long withPending() {
    return queues.stream().filter(queue -> queue.pending() > 0).count()
        + unloaded.queuesWithPending();
  }

  long leases() {
    return leases + unloaded.leases();
  }

  long partitions() {
    return sum(QueueView::partitionCount) + unloaded.partitions();
  }

  MessageCounts messages() {
    return new MessageCounts(
        sum(QueueView::retained) + unloaded.messages(),
        sum(QueueView::pending) + unloaded.pending(),
        sum(QueueView::processing) + unloaded.processing(),
        sum(QueueView::deadLetters) + unloaded.deadLetters());
  }

  /** Counts the distinct non-empty names. */
  long distinct(Function<QueueView, String> nameOf) {
    return queues.stream().map(nameOf).filter(name -> !name.isEmpty()).distinct().count();
  }

  Document sizes() {
    return Document.of("queues", count()).put("partitions", partitions());
  }

  Document backlog() {
    return Document.of("total", sum(QueueView::retained)).put("pending", sum(QueueView::pending));
  }

  Document workload() {
    return Document.of("partitions", partitions())
        .putAll(backlog())
        .put("processing", sum(QueueView::processing))
        .put("parked", parked);
  }

  private long sum(ToLongFunction<QueueView> value) {
    return queues.stream().mapToLong(value).sum();
  }
}
