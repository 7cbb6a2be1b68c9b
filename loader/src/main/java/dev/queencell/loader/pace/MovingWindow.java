package dev.queencell.loader.pace;

/**
 * Spreads one tenant's pushes over a moving window of partitions. In each second, one window takes
 * all pushes round robin, and the next second uses the adjacent window. So a large set of
 * partitions is covered steadily, and most of it is idle at any moment.
 *
 * @param partitions the number of all partitions
 * @param active the partitions in a window; if it is as large as the whole set, all are active at
 *     once
 */
public record MovingWindow(int partitions, int active) implements Aim {
  private static final long SECOND_NANOS = 1_000_000_000;

  public MovingWindow {
    if (active < 1 || active > partitions) {
      throw new IllegalArgumentException(
          "a window takes 1 to %d partitions, not %d".formatted(partitions, active));
    }
  }

  @Override
  public int partition(long event, long sinceStartNanos) {
    long start = active == partitions ? 0 : sinceStartNanos / SECOND_NANOS * active;
    return (int) ((start + event % active) % partitions);
  }
}
