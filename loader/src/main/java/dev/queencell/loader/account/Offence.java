package dev.queencell.loader.account;

/**
 * A message that failed a check of the run (missing, duplicate or out of order, for example), with
 * the kind of failure.
 */
public record Offence(String kind, int tenant, int partition, long sequence) {
  @Override
  public String toString() {
    return "%s (tenant %d, partition %d, sequence %d)".formatted(kind, tenant, partition, sequence);
  }
}
