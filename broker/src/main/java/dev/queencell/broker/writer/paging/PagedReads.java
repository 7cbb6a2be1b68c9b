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

  /**
   * Asks for the next partitions in an order. {@code withCursors} also reads cursors and dead
   * letters, which may shorten the page.
   */
  public record Listing(Order order, Position after, int rowsMax, boolean withCursors)
      implements Request {}

  /** Asks for the next filled partitions by last write, with cursors, except the skipped ones. */
  public record Search(Position after, PagedRows.Summable skipped) implements Request {}

  /**
   * What a request has found, valid only during the callback. The next page begins after {@code
   * next}, which is null at the end.
   */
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
  boolean isDiscarded; // The queue has changed during the read, so its result is stale.

  /** The length of the next scan. Scans grow while they leave few partitions to be read. */
  int scanRows;

  /** Counts reads, so that their kinds take turns. */
  int turn;

  /** The partitions that have lost dead letters during the read. */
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
