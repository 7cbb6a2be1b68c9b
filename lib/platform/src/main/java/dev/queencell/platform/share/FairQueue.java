package dev.queencell.platform.share;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A queue that serves tenants fairly, and each tenant's items in FIFO order. The next turn goes to
 * the tenant that has been charged least, and among equals to the one whose last turn is longest
 * ago. Without charges that is round robin.
 *
 * <p>A tenant joins at no less than the cost of the tenant served last, so idling earns no credit
 * (start-time fair queueing). Its cost is dropped with its last item.
 *
 * <p>Allocates only for items that wait, so a caller on a hot path checks {@link #isEmpty} first.
 * The caller guards a queue with its own lock or thread. Predicates must not change the queue.
 *
 * @param <K> the tenant's key
 * @param <T> the type of the items
 */
public final class FairQueue<K, T> {
  private final Function<T, K> tenantOf;
  private final Map<K, Line<K, T>> lines = new HashMap<>();

  /** The same lines in the order of their turns. No line is empty. */
  private final NavigableSet<Line<K, T>> turns =
      new TreeSet<>(
          Comparator.<Line<K, T>>comparingLong(line -> line.cost)
              .thenComparingLong(line -> line.sequence));

  private long joiningCost;
  private long nextSequence;
  private int size;

  /**
   * One tenant's FIFO of waiting items, with the cost and sequence number that order it among the
   * tenants. Those two change only while it is outside the sorted set of turns.
   */
  private static final class Line<K, T> {
    final K tenant;
    final ArrayDeque<T> items = new ArrayDeque<>(1);
    long cost;
    long sequence;

    Line(K tenant) {
      this.tenant = tenant;
    }
  }

  public FairQueue(Function<T, K> tenantOf) {
    this.tenantOf = tenantOf;
  }

  /** Puts an item behind the other items of its tenant. */
  public void add(T item) {
    var line = lines.computeIfAbsent(tenantOf.apply(item), Line::new);
    if (line.items.isEmpty()) {
      line.cost = joiningCost;
      line.sequence = nextSequence++;
      turns.add(line);
    }
    line.items.add(item);
    size++;
  }

  /**
   * Serves the first tenant in turn whose oldest item is ready. Tenants that are passed over keep
   * their places.
   *
   * @return that item, now removed; null when there is none
   */
  public T poll(Predicate<T> ready) {
    if (size > 0) {
      for (var line : turns) {
        if (ready.test(line.items.element())) {
          return served(line, line.items.remove());
        }
      }
    }
    return null;
  }

  /** Like {@link #poll}, but a ready item overtakes its tenant's older items that are not ready. */
  public T pollOvertaking(Predicate<T> ready) {
    return pollOvertaking(_ -> true, ready);
  }

  /** The same, but looks only at the items of the tenants that may be served. */
  public T pollOvertaking(Predicate<K> mayBeServed, Predicate<T> ready) {
    for (var line : turns) {
      if (!mayBeServed.test(line.tenant)) {
        continue;
      }
      for (var items = line.items.iterator(); items.hasNext(); ) {
        var item = items.next();
        if (ready.test(item)) {
          items.remove();
          return served(line, item);
        }
      }
    }
    return null;
  }

  private T served(Line<K, T> line, T item) {
    size--;
    joiningCost = Math.max(joiningCost, line.cost);
    if (!dropIfEmpty(line)) {
      turns.remove(line);
      line.sequence = nextSequence++;
      turns.add(line);
    }
    return item;
  }

  /** Adds to the cost of a tenant, in any unit. Ignores a tenant that does not wait. */
  public void charge(K tenant, long cost) {
    var line = lines.get(tenant);
    if (line != null) {
      turns.remove(line);
      line.cost += cost;
      turns.add(line);
    }
  }

  /** Removes an item without using up a turn; false when the item does not wait. */
  public boolean remove(T item) {
    var line = lines.get(tenantOf.apply(item));
    if (line == null || !line.items.remove(item)) {
      return false;
    }
    size--;
    dropIfEmpty(line);
    return true;
  }

  /** Removes and returns all items that match, without using up turns. */
  public List<T> removeAll(Predicate<T> matches) {
    var removed = new ArrayList<T>();
    for (var line : List.copyOf(turns)) {
      line.items.removeIf(item -> matches.test(item) && removed.add(item));
      dropIfEmpty(line);
    }
    size -= removed.size();
    return removed;
  }

  private boolean dropIfEmpty(Line<K, T> line) {
    if (line.items.isEmpty()) {
      lines.remove(line.tenant);
      turns.remove(line);
    }
    return line.items.isEmpty();
  }

  /** The item whose turn is next; null when nothing waits. */
  public T peek() {
    return size == 0 ? null : turns.first().items.element();
  }

  /** The item that {@link #poll} would return, which stays; null when there is none. */
  public T peek(Predicate<T> ready) {
    return turns.stream().map(line -> line.items.element()).filter(ready).findFirst().orElse(null);
  }

  /** Each tenant's oldest item, in the order of the turns. */
  public List<T> heads() {
    return size == 0 ? List.of() : turns.stream().map(line -> line.items.element()).toList();
  }

  /** Whether any item of a tenant waits. */
  public boolean waits(K tenant) {
    return lines.containsKey(tenant);
  }

  /** The number of tenants whose items wait. */
  public int tenants() {
    return lines.size();
  }

  public boolean isEmpty() {
    return size == 0;
  }

  public int size() {
    return size;
  }
}
