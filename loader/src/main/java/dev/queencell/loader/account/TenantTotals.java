package dev.queencell.loader.account;

import java.util.List;

/**
 * One tenant's message counts at the end of a load run.
 *
 * @param backlogKnown whether the broker could be queried for its backlog
 * @param offences the first offending messages of each kind
 */
public record TenantTotals(
    int tenant,
    Tally<Column> counts,
    boolean backlogKnown,
    Tally<Cause> causes,
    List<Offence> offences) {
  public long get(Column column) {
    return counts.get(column);
  }

  /** A column's sum over tenants. */
  public static long sum(List<TenantTotals> tenants, Column column) {
    return tenants.stream().mapToLong(tenant -> tenant.get(column)).sum();
  }
}
