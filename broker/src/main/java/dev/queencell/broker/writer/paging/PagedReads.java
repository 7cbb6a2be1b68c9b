package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.queue.Partition;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The requests that wait to read one queue's paged-out partitions, and the state of the read under
 * way. A queue has one read at a time, so {@code PagedQueue} adds requests here, and the {@code
 * Pager} serves them in turns: a lookup for a push that names a partition, or a listing for a user.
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

  /** Asks for a page without the {@code skipped} partitions, to see if a seek moves backwards. */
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
  final ArrayDeque<Waiting> listings = new ArrayDeque<>(0); // Both kinds of Request.
  boolean isUnderWay;
  boolean isDiscarded; // The queue has changed during the read. PartitionRead.begin clears this.

  /** How many rows the next scan covers. It doubles while SQL can add up nearly all of them. */
  int scanRows;

  /** Rotates the kind of read that the pager tries first, so that no kind starves the others. */
  int turn;

  /** Partitions that lost a dead letter during the read, which may thus have counted too many. */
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
