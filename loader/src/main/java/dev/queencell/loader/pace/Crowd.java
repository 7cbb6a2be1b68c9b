package dev.queencell.loader.pace;

/**
 * Models tenants that behave as independent programs: when each arrives, and which of them
 * reconnect, pause or use new partitions. The schedule runs at its full rate from the start, and
 * the pushes of a tenant that has not arrived or is pausing are skipped. So the load ramps up by
 * tenants, and each tenant sends at its own full rate.
 *
 * @param arrivalNanos all tenants arrive evenly within this time
 * @param pauseNanos a pausing tenant alternately sends and pauses for this long
 */
public record Crowd(
    long arrivalNanos,
    double reconnectFraction,
    double pauseFraction,
    long pauseNanos,
    double newPartitionFraction) {
  /** When the tenant arrives, from the start of the schedule. */
  public long arrivalOf(int tenant) {
    return (long) (spread(tenant, 2) * arrivalNanos);
  }

  /** Whether the tenant opens a new connection for each push. */
  public boolean reconnects(int tenant) {
    return spread(tenant, 3) < reconnectFraction;
  }

  /** Whether each push of the tenant goes to a new partition. */
  public boolean usesNewPartitions(int tenant) {
    return spread(tenant, 5) < newPartitionFraction;
  }

  private boolean isPaused(int tenant, long sinceStartNanos) {
    long phaseNanos = (long) (spread(tenant, 7) * 2 * pauseNanos);
    return spread(tenant, 13) < pauseFraction
        && (sinceStartNanos + phaseNanos) / pauseNanos % 2 != 0;
  }

  /**
   * The crowd's events.
   *
   * @param usual chooses each event's tenant, and the partitions of ordinary tenants
   * @param unrepeated chooses the same tenants, and never a partition twice
   */
  public Aim aim(Aim usual, Aim unrepeated) {
    return new Aim() {
      @Override
      public int tenant(long event) {
        return usual.tenant(event);
      }

      @Override
      public boolean occurs(long event, long sinceStartNanos) {
        int tenant = tenant(event);
        return sinceStartNanos >= arrivalOf(tenant) && !isPaused(tenant, sinceStartNanos);
      }

      @Override
      public int partition(long event, long sinceStartNanos) {
        var chosen = usesNewPartitions(tenant(event)) ? unrepeated : usual;
        return chosen.partition(event, sinceStartNanos);
      }
    };
  }

  /**
   * A Weyl sequence in [0, 1): it is even over any range of tenants, and the sequences of different
   * primes are independent.
   */
  private static double spread(int tenant, int prime) {
    return (tenant + 1) * Math.sqrt(prime) % 1;
  }
}
