package dev.queencell.loader.pace;

/**
 * Splits one schedule of pushes between busy tenants and the other producing tenants, so that the
 * two sets get different rates. The pushes of both sets are interleaved evenly, and within a set
 * they go round robin.
 *
 * @param busy assigns pushes to the first tenants
 * @param others assigns pushes to the tenants after the busy ones, counting them from 0
 * @param busyShare the part of all pushes that goes to the busy tenants, above 0 and below 1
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
