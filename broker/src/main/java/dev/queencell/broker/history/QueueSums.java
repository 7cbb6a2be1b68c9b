package dev.queencell.broker.history;

import dev.queencell.broker.engine.History;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.MessageCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** The contents of some queues at this moment, by watermark arithmetic. */
final class QueueSums {
  final List<QueueView> queues = new ArrayList<>();

  /** Live leases of all groups. */
  long leases;

  /** Consumers that wait. */
  long parked;

  void add(History.Activity activity) {
    queues.add(activity.queue());
    parked += activity.parked();
    leases += activity.leases();
  }

  long partitions() {
    return sum(QueueView::partitionCount);
  }

  MessageCounts messages() {
    return new MessageCounts(
        sum(QueueView::retained),
        sum(QueueView::pending),
        sum(QueueView::processing),
        sum(QueueView::deadLetters));
  }

  /** Counts the names that are there; the empty name is none. */
  long distinct(Function<QueueView, String> nameOf) {
    return queues.stream().map(nameOf).filter(name -> !name.isEmpty()).distinct().count();
  }

  Document sizes() {
    return Document.of("queues", queues.size()).put("partitions", partitions());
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
