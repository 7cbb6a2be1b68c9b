package dev.queencell.loader.pace;

/**
 * Alternates a load between the two set-ups (sides) of an A/B comparison, a time slice each. Side 0
 * has the first {@code tenants} tenant indexes, and side 1 the next.
 *
 * <p>The order is the Thue-Morse sequence, A B B A B A A B and so on. Every two slices include both
 * sides, a steady drift cancels within every four, and no periodic task of the server keeps falling
 * on the same side.
 *
 * @param aim the load of one side
 * @param rampNanos when slice 0 begins; the sides also alternate before it, to warm up both
 */
public record Alternation(Aim aim, int tenants, long rampNanos, long sliceNanos) implements Aim {
  /** The side of a slice, 0 or 1. */
  public static int sideOf(long slice) {
    return Long.bitCount(slice) % 2;
  }

  @Override
  public int tenant(long event, long sinceStartNanos) {
    long slice = Math.floorDiv(sinceStartNanos - rampNanos, sliceNanos);
    return sideOf(slice) * tenants + aim.tenant(event);
  }

  @Override
  public int partition(long event, long sinceStartNanos) {
    return aim.partition(event, sinceStartNanos);
  }
}
