package dev.queencell.platform.share;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A queue that serves tenants fairly, and each tenant's items in FIFO order. The next turn goes to
 * the tenant that has waited longest since it joined or was last served: round robin.
 *
 * <p>Allocates only for items that wait, so a caller on a hot path checks {@link #isEmpty} first.
 * The caller guards a queue with its own lock or thread. Predicates must not change the queue.
 *
 * @param <K> the tenant's key
 * @param <T> the type of the items
 */
public final class FairQueue<K, T> {
  private final Function<T, K> tenantOf;

  /** Each tenant's waiting items, in the order of the tenants' turns. No line is empty. */
  private final SequencedMap<K, ArrayDeque<T>> lines = new LinkedHashMap<>();

  private int size;

  public FairQueue(Function<T, K> tenantOf) {
    this.tenantOf = tenantOf;
  }

  /** Puts an item behind the other items of its tenant. */
  public void add(T item) {
    lines.computeIfAbsent(tenantOf.apply(item), _ -> new ArrayDeque<>(1)).add(item);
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
      for (var line : lines.entrySet()) {
        if (ready.test(line.getValue().element())) {
          return served(line, line.getValue().remove());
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
    for (var line : lines.entrySet()) {
      if (!mayBeServed.test(line.getKey())) {
        continue;
      }
      for (var items = line.getValue().iterator(); items.hasNext(); ) {
        var item = items.next();
        if (ready.test(item)) {
          items.remove();
          return served(line, item);
        }
      }
    }
    return null;
  }

  private T served(Map.Entry<K, ArrayDeque<T>> line, T item) {
    size--;
    if (line.getValue().isEmpty()) {
      lines.remove(line.getKey());
    } else {
      lines.putLast(line.getKey(), line.getValue());
    }
    return item;
  }

  /** Removes an item without using up a turn; false when the item does not wait. */
  public boolean remove(T item) {
    var tenant = tenantOf.apply(item);
    var line = lines.get(tenant);
    if (line == null || !line.remove(item)) {
      return false;
    }
    size--;
    if (line.isEmpty()) {
      lines.remove(tenant);
    }
    return true;
  }

  /** Removes and returns all items that match, without using up turns. */
  public List<T> removeAll(Predicate<T> matches) {
    var removed = new ArrayList<T>();
    for (var line : lines.values()) {
      line.removeIf(item -> matches.test(item) && removed.add(item));
    }
    lines.values().removeIf(ArrayDeque::isEmpty);
    size -= removed.size();
    return removed;
  }

  /** The item whose turn is next; null when nothing waits. */
  public T peek() {
    return size == 0 ? null : lines.sequencedValues().getFirst().element();
  }

  /** The item that {@link #poll} would return, which stays; null when there is none. */
  public T peek(Predicate<T> ready) {
    return lines.values().stream().map(ArrayDeque::element).filter(ready).findFirst().orElse(null);
  }

  /** Each tenant's oldest item, in the order of the turns. */
  public List<T> heads() {
    return size == 0 ? List.of() : lines.values().stream().map(ArrayDeque::element).toList();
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
