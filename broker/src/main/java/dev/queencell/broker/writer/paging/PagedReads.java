package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.queue.Partition;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The pending requests to read a queue's paged-out (database-only) partitions, and the state of the
 * one read that may be under way. The {@code Pager} serves the requests.
 */
public final class PagedReads {
  /** Partitions to page in before {@code then} runs. The pager removes those it has looked up. */
  record Lookup(ArrayDeque<String> names, ArrayDeque<Long> ids, Runnable then) {}

  /** A request for one page of partitions as read-only copies; nothing is paged in. */
  public sealed interface Request {}

  record Waiting(Request request, Consumer<Page> then) {}

  /** Asks for a page; {@code withCursors} adds cursors and dead letters, and may shorten it. */
  public record Listing(Order order, Position after, int rowsMax, boolean withCursors)
      implements Request {}

  /** Asks for what the next scan builds, in which a seek looks for cursors to move back. */
  public record Search(Position after, PagedRows.Summable skipped) implements Request {}

  /** A request's result, valid only during the callback; {@code next} is null on the last page. */
  public record Page(List<Partition> partitions, Position next) {
    public static final Page EMPTY = new Page(List.of(), null);

    /** How far a walk has come with this page. */
    Position reached() {
      return next == null ? Position.END : next;
    }
  }

  final ArrayDeque<Lookup> lookups = new ArrayDeque<>(0);
  final ArrayDeque<Waiting> listings = new ArrayDeque<>(0);
  boolean isUnderWay;
  boolean isDiscarded; // The queue has changed during the read. PartitionRead.begin clears this.

  /** The rows of the next scan, at least a page. They double while scans build few partitions. */
  int scanRows;

  /** Counts reads, so that lookups, listings and each kind of walk take turns. */
  int turn;

  /** The partitions whose count of dead letters may be stale: one was deleted during the read. */
  final Set<Long> outdated = new HashSet<>();

  /** Ends the read; false if the queue has changed meanwhile, and the read must be repeated. */
  boolean end(List<PagedRows.Row> rows) {
    boolean isCurrent =
        !isDiscarded && rows.stream().noneMatch(row -> outdated.contains(row.identity().id()));
    isUnderWay = false;
    outdated.clear();
    return isCurrent;
  }
}
