package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.PagedReads;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Queue;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Lists the partitions of a queue, in memory or paged out, without paging any in. Each page is one
 * command, which runs when the stream gets to it. Thread-safe.
 */
record PartitionLists(WriterCalls calls, UUID tenant, String queueName) {
  private static final int PAGE_MAX = 1_000;

  /** Copies what it needs of a page, on the writer's thread. */
  interface Copier<T> {
    T copy(WriterParts writer, Queue queue, List<Partition> page);
  }

  /**
   * @param next null for the last page
   */
  record Copied<T>(T value, Position next) {}

  /**
   * The pages of a filter; none without the queue.
   *
   * @param group whose backlog comes first; null for the slowest group's
   */
  <T> Stream<T> of(PartitionFilter filter, String group, Copier<T> copier) {
    if (filter.name() != null) {
      return Stream.ofNullable(
          calls.onPartitions(
              tenant,
              names -> names.add(queueName, filter.name()),
              writer -> {
                var partition = writer.directory.find(tenant, queueName, filter.name());
                return partition == null
                    ? null
                    : copier.copy(writer, partition.queue, List.of(partition));
              }));
    }
    if (filter.limit() == 0) {
      return pages(Order.NAME, Position.START, copier);
    }
    Copier<T> first =
        (writer, queue, newest) ->
            copier.copy(
                writer,
                queue,
                Stream.concat(queue.partitions.values().stream(), newest.stream())
                    .sorted(busiestFirst(queue.groups.get(group)))
                    .limit(filter.limit())
                    .toList());
    return page(Order.LAST_WRITE_DESCENDING, Position.END, filter.limit(), true, first)
        .map(Copied::value)
        .stream();
  }

  private static Comparator<Partition> busiestFirst(Group group) {
    ToLongFunction<Partition> backlog =
        one -> group == null ? one.pending() : one.pendingFor(group);
    return Comparator.comparingLong(backlog)
        .reversed()
        .thenComparingLong(
            one -> backlog.applyAsLong(one) > 0 ? one.writtenMicros() : -one.writtenMicros())
        .thenComparing(one -> one.name, Position::compareNames);
  }

  /** All pages after a position, with their cursors. */
  <T> Stream<T> pages(Order order, Position after, Copier<T> copier) {
    Function<Position, Copied<T>> read =
        from -> from == null ? null : page(order, from, PAGE_MAX, true, copier).orElse(null);
    return Stream.iterate(read.apply(after), Objects::nonNull, last -> read.apply(last.next))
        .map(Copied::value);
  }

  /** One page; empty without the queue. */
  <T> Optional<Copied<T>> page(
      Order order, Position after, int rowsMax, boolean withCursors, Copier<T> copier) {
    return calls.inSteps(
        tenant,
        (writer, work) -> {
          var queue = writer.directory.find(tenant, queueName);
          if (queue == null) {
            work.finish(Optional.empty());
            return;
          }
          queue.pagedOut.list(
              new PagedReads.Listing(
                  order,
                  after,
                  rowsMax,
                  withCursors,
                  page ->
                      work.finish(
                          Optional.of(
                              new Copied<>(
                                  copier.copy(writer, queue, page.partitions()), page.next())))));
        });
  }
}
