package dev.queencell.measure.point;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BinaryOperator;

/**
 * Downsamples a sequence of any length to a bounded size. When the buffer is full, adjacent
 * elements are merged in pairs, and from then on twice as many new elements are merged into one.
 * Not thread-safe.
 */
final class Thinning<T> {
  private final int max;
  private final BinaryOperator<T> join;
  private final List<T> held = new ArrayList<>();
  private int together = 1;
  private int inLast = 1;

  /**
   * Creates an empty buffer.
   *
   * @param max the most elements that are held; even
   * @param join merges two consecutive elements
   */
  Thinning(int max, BinaryOperator<T> join) {
    this.max = max;
    this.join = join;
  }

  void add(T next) {
    if (!held.isEmpty() && inLast < together) {
      held.set(held.size() - 1, join.apply(held.getLast(), next));
      inLast++;
      return;
    }
    if (held.size() == max) {
      for (int i = 0; i < max / 2; i++) {
        held.set(i, join.apply(held.get(2 * i), held.get(2 * i + 1)));
      }
      held.subList(max / 2, max).clear();
      together *= 2;
    }
    held.add(next);
    inLast = 1;
  }

  List<T> held() {
    return held;
  }
}
