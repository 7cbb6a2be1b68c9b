package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.state.Partition;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The requests that wait for a read of a queue's paged-out partitions; the {@code Pager} serves
 * them.
 */
public final class PagedReads {
  /** Has partitions paged in, as far as they exist. The pager takes the names and numbers out. */
  record Lookup(ArrayDeque<String> names, ArrayDeque<Long> ids, Runnable then) {}

  /** Asks for a page of partitions that are only looked at. */
  public sealed interface Request {}

  record Waiting(Request request, Consumer<Page> then) {}

  /**
   * A page of all partitions.
   *
   * @param withCursors also reads cursors and dead letters, which may shorten the page
   */
  public record Listing(Order order, Position after, int rowsMax, boolean withCursors)
      implements Request {}

  /** A page by last write, with cursors, that leaves out empty and {@code skipped} partitions. */
  public record Search(Position after, PagedRows.Summable skipped) implements Request {}

  /**
   * The result of a {@link Request}, true during the call that gets it.
   *
   * @param next after which the next page begins; null at the end
   */
  public record Page(List<Partition> partitions, Position next) {
    public static final Page EMPTY = new Page(List.of(), null);
  }

  final ArrayDeque<Lookup> lookups = new ArrayDeque<>(0);
  final ArrayDeque<Waiting> listings = new ArrayDeque<>(0);
  private boolean isUnderWay;
  private boolean isDiscarded;

  /** The length of the next scan. Scans grow while they leave few partitions to be read. */
  int scanRows;

  /** Counts reads, so that their kinds take turns. */
  int turn;

  /** The partitions that have lost dead letters during the read. */
  private final Set<Long> outdated = new HashSet<>();

  boolean isBusy() {
    return isUnderWay || !lookups.isEmpty() || !listings.isEmpty();
  }

  boolean isUnderWay() {
    return isUnderWay;
  }

  /** Begins the queue's one read. */
  void begin() {
    isUnderWay = true;
    isDiscarded = false;
  }

  void discard() {
    isDiscarded = true;
  }

  void lostDeadLetter(long partitionId) {
    if (isUnderWay) {
      outdated.add(partitionId);
    }
  }

  /**
   * Ends the read; false when the queue has changed meanwhile, so that the read must be repeated.
   */
  boolean end(List<PagedRows.Row> rows) {
    boolean isCurrent =
        !isDiscarded && rows.stream().noneMatch(row -> outdated.contains(row.identity().id()));
    isUnderWay = false;
    outdated.clear();
    return isCurrent;
  }
}
