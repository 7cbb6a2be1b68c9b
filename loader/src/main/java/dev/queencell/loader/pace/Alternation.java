package dev.queencell.loader.pace;

import java.util.SplittableRandom;

/**
 * Confines the load of one side of an A/B comparison to its own time slices. Side 0 has the first
 * {@code tenants} tenant indexes, and side 1 the next.
 *
 * <p>Every two slices are a round with both sides, and a coin decides which comes first. So drift
 * and periodic tasks of the server favour neither side, as the comparison's confidence interval
 * assumes. Any fixed order resonates with some period.
 *
 * @param aim the load of this side
 * @param side 0 or 1
 * @param rampNanos when slice 0 begins; the sides also alternate before it, to warm up both
 */
public record Alternation(Aim aim, int side, int tenants, long rampNanos, long sliceNanos, int seed)
    implements Aim {
  /** The side of a slice, 0 or 1, in the order that a seed gives. */
  public static int sideOf(int seed, long slice) {
    long round = Math.floorDiv(slice, 2);
    int first = new SplittableRandom(((long) seed << Integer.SIZE) + round).nextInt(2);
    return Math.floorMod(first + slice, 2);
  }

  @Override
  public boolean occurs(long event, long sinceStartNanos) {
    return sideOf(seed, Math.floorDiv(sinceStartNanos - rampNanos, sliceNanos)) == side;
  }

  @Override
  public int tenant(long event) {
    return side * tenants + aim.tenant(event);
  }

  @Override
  public int partition(long event, long sinceStartNanos) {
    return aim.partition(event, sinceStartNanos);
  }
}
