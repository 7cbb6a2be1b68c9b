package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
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
  public record Lookup(ArrayDeque<String> names, ArrayDeque<Long> ids, Runnable then) {}

  /**
   * Asks for partitions that are only looked at.
   *
   * @param withCursors also reads cursors and dead letters, which may shorten the page
   * @param skipped null to list all; otherwise the list goes by last write, with cursors and a page
   *     size of its own, and leaves out these and the empty partitions
   */
  public record Listing(
      Order order,
      Position after,
      int rowsMax,
      boolean withCursors,
      PagedRows.Summable skipped,
      Consumer<Page> then) {
    public Listing(
        Order order, Position after, int rowsMax, boolean withCursors, Consumer<Page> then) {
      this(order, after, rowsMax, withCursors, null, then);
    }
  }

  /**
   * The result of a {@link Listing}, true during the call that gets it.
   *
   * @param next after which the next page begins; null at the end
   */
  public record Page(List<Partition> partitions, Position next) {
    public static final Page EMPTY = new Page(List.of(), null);
  }

  public final ArrayDeque<Lookup> lookups = new ArrayDeque<>(0);
  public final ArrayDeque<Listing> listings = new ArrayDeque<>(0);
  public boolean isUnderWay;

  /** The length of the next scan. Scans grow while they leave few partitions to be read. */
  public int scanRows;

  /** Counts reads, so that their kinds take turns. */
  public int turn;

  /** The partitions that have lost dead letters during the read. */
  public final Set<Long> outdated = new HashSet<>();

  public boolean isBusy() {
    return isUnderWay || !lookups.isEmpty() || !listings.isEmpty();
  }
}
