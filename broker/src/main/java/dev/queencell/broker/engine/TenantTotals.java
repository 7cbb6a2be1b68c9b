package dev.queencell.broker.engine;

/**
 * A tenant's number of consumer groups and its bytes of dead letters and of the trace events that
 * its clients record, for its quotas.
 *
 * @param groups named groups, each once for every queue that it reads
 */
public record TenantTotals(long groups, long deadLetterBytes, long traceBytes) {
  public static final TenantTotals NONE = new TenantTotals(0, 0, 0);

  public TenantTotals plus(TenantTotals more) {
    return new TenantTotals(
        groups + more.groups, deadLetterBytes + more.deadLetterBytes, traceBytes + more.traceBytes);
  }
}
