package dev.queencell.loader.pace;

/**
 * Assigns scheduled pushes round robin to the tenants' producers. Each producer cycles through its
 * own share of its tenant's partitions, every n-th of them. With fewer partitions than producers,
 * each cycles through all of them from a different start.
 *
 * @param tenants the number of tenants that produce
 * @param perTenant the producers of each tenant
 * @param partitions the partitions of each tenant
 */
public record RoundOfProducers(int tenants, int perTenant, int partitions) implements Aim {
  @Override
  public int tenant(long event) {
    return (int) (event % tenants);
  }

  @Override
  public int partition(long event, long sinceStartNanos) {
    int producer = (int) (event / tenants % perTenant);
    long turn = event / ((long) tenants * perTenant);
    if (partitions < perTenant) {
      return (int) ((producer + turn) % partitions);
    }
    int share = (partitions - producer + perTenant - 1) / perTenant;
    int first = producer % share;
    return producer + perTenant * (int) ((first + turn) % share);
  }
}
