package dev.queencell.broker.storage;

/** A queue's statistics for one interval: a value for each {@link QueueCount}. Not thread-safe. */
public final class QueueCounts {
  private final long[] values = new long[QueueCount.SIZE];

  public long get(QueueCount count) {
    return values[count.column()];
  }

  public void set(QueueCount count, long value) {
    values[count.column()] = value;
  }

  public void add(QueueCount count, long more) {
    values[count.column()] += more;
  }

  /** Raises a count to a value, if the value is larger. */
  public void raise(QueueCount count, long value) {
    values[count.column()] = Math.max(values[count.column()], value);
  }

  /** Adds the counts of another interval; of a gauge, the maximum is kept. */
  public void fold(QueueCounts more) {
    for (var count : QueueCount.values()) {
      if (count.isMaximum()) {
        raise(count, more.get(count));
      } else {
        add(count, more.get(count));
      }
    }
  }

  /** Whether anything was counted besides empty pops. The maxima are states, not events. */
  public boolean hasMoreThanEmptyPops() {
    for (var count : QueueCount.values()) {
      if (count != QueueCount.POP_EMPTY && !count.isMaximum() && get(count) != 0) {
        return true;
      }
    }
    return false;
  }

  public QueueCounts copy() {
    var copy = new QueueCounts();
    write(copy.values, 0);
    return copy;
  }

  /** Writes all counts into an array, in the order of the columns. */
  public void write(long[] into, int at) {
    System.arraycopy(values, 0, into, at, values.length);
  }
}
