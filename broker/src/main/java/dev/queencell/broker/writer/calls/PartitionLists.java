package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.paging.PagedReads;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Lets request threads list a queue's partitions, of which there may be millions, without holding
 * up the writer: a list is a lazy {@link Stream} of pages, each one writer command. Thread-safe.
 *
 * <p>Paged-out partitions come as temporary copies. Pages ordered by name have all partitions.
 * Pages in any other order have only the paged-out ones, so the caller must add those in memory,
 * {@code queue.partitions}.
 */
public record PartitionLists(WriterCalls calls, UUID tenant, String queueName) {
  private static final int PAGE_MAX = 1_000;

  /** Extracts a value from a page, on the writer thread. It must keep no partition. */
  public interface Copier<T> {
    T copy(WriterParts writer, Queue queue, List<Partition> page);
  }

  /** The value extracted from a page, and the position of the next page; null after the last. */
  record Copied<T, P>(T value, P next) {}

  private interface PageReader<T> {
    T read(WriterParts writer, Queue queue, PagedReads.Page page);
  }

  /**
   * The progress of a list of the partitions with the largest backlogs (uncompleted messages). It
   * takes several pages if the queue has many groups, since a page has a bounded number of cursors.
   *
   * @param after where the next page of paged-out partitions begins, latest write first
   * @param listed the names that earlier pages have returned
   * @param contenders the previous page's candidates, or null on the first page. No other partition
   *     in memory can enter the list, so only the first page ranks them all
   */
  private record Ranking(Position after, Set<String> listed, List<String> contenders) {
    static final Ranking START = new Ranking(Position.END, Set.of(), null);

    /** The partitions that would complete the list if this page were the last. */
    List<Partition> candidates(Queue queue, PagedReads.Page page, Group group, int limit) {
      var inMemory =
          contenders == null
              ? queue.partitions.values().stream()
              : contenders.stream().map(queue.partitions::get).filter(Objects::nonNull);
      return Stream.concat(inMemory, page.partitions().stream())
          .filter(one -> !listed.contains(one.name))
          .sorted(busiestFirst(group))
          .limit(limit - listed.size())
          .toList();
    }

    Ranking next(PagedReads.Page page, List<Partition> candidates, List<Partition> taken) {
      var names = new HashSet<>(listed);
      taken.forEach(one -> names.add(one.name));
      return new Ranking(page.next(), names, candidates.stream().map(one -> one.name).toList());
    }
  }

  /**
   * The one partition that a filter names, or else all by name, or with a limit the busiest. Those
   * are ranked by the backlog of {@code group}, or of the slowest group if that is null.
   */
  public <T> Stream<T> of(PartitionFilter filter, String group, Copier<T> copier) {
    if (filter.name() != null) {
      WriterTask.Body<T> copy =
          writer -> {
            var one = writer.directory.find(tenant, queueName, filter.name());
            return one == null ? null : copier.copy(writer, one.queue, List.of(one));
          };
      return Stream.ofNullable(
          calls.onPartitions(tenant, names -> names.add(queueName, filter.name()), copy));
    }
    return filter.limit() == 0
        ? pages(Order.NAME, Position.START, copier)
        : pagesFrom(Ranking.START, from -> busiest(from, filter.limit(), group, copier));
  }

  /**
   * The next page of a limited list. It ranks the partitions in memory and the paged-out ones that
   * were written last, so it can miss an older paged-out partition with a larger backlog.
   */
  private <T> Optional<Copied<T, Ranking>> busiest(
      Ranking ranking, int limit, String groupName, Copier<T> copier) {
    return read(
        new PagedReads.Listing(
            Order.LAST_WRITE_DESCENDING, ranking.after, limit, /* withCursors= */ true),
        (writer, queue, page) -> {
          var group = queue.groups.get(groupName);
          var candidates = ranking.candidates(queue, page, group, limit);
          // One without a backlog is listed only once no unread page can hold a later write.
          long seenFromMicros = page.next() == null ? Long.MIN_VALUE : page.next().micros();
          var listable =
              candidates.stream()
                  .takeWhile(
                      one -> backlog(one, group) > 0 || one.writtenMicros() >= seenFromMicros)
                  .toList();
          boolean isLast = page.next() == null || ranking.listed.size() + listable.size() == limit;
          var rest = isLast ? null : ranking.next(page, candidates, listable);
          return new Copied<>(copier.copy(writer, queue, listable), rest);
        });
  }

  private static long backlog(Partition partition, Group group) {
    return group == null ? partition.pending() : partition.pendingFor(group);
  }

  /** Largest backlog first; then the earliest write, or without a backlog the latest. */
  private static Comparator<Partition> busiestFirst(Group group) {
    ToLongFunction<Partition> backlog = one -> backlog(one, group);
    return Comparator.comparingLong(backlog)
        .reversed()
        .thenComparingLong(
            one -> backlog.applyAsLong(one) > 0 ? one.writtenMicros() : -one.writtenMicros())
        .thenComparing(one -> one.name, Position::compareNames);
  }

  public <T> Stream<T> pages(Order order, Position after, Copier<T> copier) {
    return pagesFrom(after, from -> page(order, from, PAGE_MAX, /* withCursors= */ true, copier));
  }

  /** Pages by last write, leaving out empty partitions and those that {@code skipped} selects. */
  <T> Stream<T> pagesWithout(PagedRows.Summable skipped, Position after, Copier<T> copier) {
    return pagesFrom(after, from -> read(new PagedReads.Search(from, skipped), copying(copier)));
  }

  /** Reads pages lazily, each from the position that the last one gave, until one gives null. */
  private static <T, P> Stream<T> pagesFrom(P after, Function<P, Optional<Copied<T, P>>> page) {
    Function<P, Copied<T, P>> read = from -> from == null ? null : page.apply(from).orElse(null);
    return Stream.iterate(read.apply(after), Objects::nonNull, last -> read.apply(last.next))
        .map(Copied::value);
  }

  <T> Optional<Copied<T, Position>> page(
      Order order, Position after, int rowsMax, boolean withCursors, Copier<T> copier) {
    return read(new PagedReads.Listing(order, after, rowsMax, withCursors), copying(copier));
  }

  private static <T> PageReader<Copied<T, Position>> copying(Copier<T> copier) {
    return (writer, queue, page) ->
        new Copied<>(copier.copy(writer, queue, page.partitions()), page.next());
  }

  /** Has the writer fetch one page, and apply a reader to it; empty without the queue. */
  private <T> Optional<T> read(PagedReads.Request request, PageReader<T> reader) {
    return calls.inSteps(
        tenant,
        (writer, command) -> {
          var queue = writer.directory.find(tenant, queueName);
          if (queue == null) {
            command.finish(Optional.empty());
            return;
          }
          PagedQueue.of(queue)
              .list(request, page -> command.finish(Optional.of(reader.read(writer, queue, page))));
        });
  }
}
