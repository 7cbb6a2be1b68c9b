package dev.queencell.loader.pace;

/**
 * Shares a schedule between busy tenants and the other producing tenants. The events of both sets
 * are interleaved evenly, and the tenants of a set take turns.
 *
 * @param busy aims at the first tenants
 * @param others aims at the tenants after the busy ones, counting them from 0
 * @param busyShare the part of all events that goes to the busy tenants, above 0 and below 1
 */
public record TwoRates(RoundOfProducers busy, RoundOfProducers others, double busyShare)
    implements Aim {
  @Override
  public int tenant(long event) {
    return isBusy(event)
        ? busy.tenant(busyBefore(event))
        : busy.tenants() + others.tenant(event - busyBefore(event));
  }

  @Override
  public int partition(long event, long sinceStartNanos) {
    return isBusy(event)
        ? busy.partition(busyBefore(event), sinceStartNanos)
        : others.partition(event - busyBefore(event), sinceStartNanos);
  }

  private boolean isBusy(long event) {
    return busyBefore(event + 1) > busyBefore(event);
  }

  private long busyBefore(long event) {
    return (long) (event * busyShare);
  }
}
