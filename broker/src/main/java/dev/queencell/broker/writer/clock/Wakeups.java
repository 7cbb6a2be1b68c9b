package dev.queencell.broker.writer.clock;

import java.util.PriorityQueue;

/**
 * A queue of deadlines: holds objects (<em>subjects</em>), and returns them earliest first once
 * due. All times are of one clock, which may wrap around, so they are compared by subtraction.
 */
public final class Wakeups<T> {
  /** A smaller heap is not worth a sweep for cancelled wakeups. */
  private static final int SWEEP_MIN = 1024;

  private final PriorityQueue<Wakeup<T>> heap =
      new PriorityQueue<>(
          (a, b) -> a.at == b.at ? Integer.compare(a.rank, b.rank) : Long.compare(a.at - b.at, 0));
  private int sweepSize = SWEEP_MIN;

  /** A subject with its deadline. Cancelling frees the subject; the entry leaves the heap later. */
  public static class Wakeup<T> {
    public final long at;
    private T subject;
    private int rank;

    public Wakeup(long at, T subject) {
      this.at = at;
      this.subject = subject;
    }

    public void cancel() {
      subject = null;
    }

    private boolean isCancelled() {
      return subject == null;
    }
  }

  /** Of the wakeups of one instant, the one with the lowest rank comes first. */
  public Wakeup<T> at(long instant, int rank, T subject) {
    var wakeup = new Wakeup<>(instant, subject);
    wakeup.rank = rank;
    add(wakeup);
    return wakeup;
  }

  public static void cancel(Wakeup<?> wakeup) {
    if (wakeup != null) {
      wakeup.cancel();
    }
  }

  public void add(Wakeup<T> wakeup) {
    if (heap.size() > sweepSize) {
      heap.removeIf(Wakeup::isCancelled);
      sweepSize = SWEEP_MIN + 2 * heap.size(); // so that sweeps cost O(1) for each add
    }
    heap.add(wakeup);
  }

  /** The time until the next wakeup, at most {@code max}; 0 when one is due. */
  public long untilNext(long now, long max) {
    while (!heap.isEmpty() && heap.peek().isCancelled()) {
      heap.remove();
    }
    return heap.isEmpty() ? max : Math.clamp(heap.peek().at - now, 0, max);
  }

  /** Takes the earliest subject that is due; null for none. */
  public T takeDue(long now) {
    return untilNext(now, /* max= */ 1) == 0 ? heap.remove().subject : null;
  }
}
