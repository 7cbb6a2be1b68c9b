package dev.queencell.broker.store;

/**
 * The figures of a tenant's queues that are not in memory. Once all queues have left, nothing
 * changes the figures until the tenant is loaded again.
 *
 * @param wakeAtMicros when retention or a deadline needs the tenant; the largest number for never
 * @param heapBytes what the ledger held for the tenant
 * @param groups those that count towards the plan's limit
 * @param messages that are stored
 * @param pending messages behind the slowest group of each queue
 * @param storedBytes of the messages, as they count towards the storage quota
 * @param fingerprint of the queues, as the inventory computes it
 */
public record TenantSummary(
    long wakeAtMicros,
    long heapBytes,
    long queues,
    long partitions,
    long groups,
    long messages,
    long pending,
    long storedBytes,
    long fingerprint,
    Lag lag,
    DeadLetters deadLetters,
    Unfinished unfinished) {
  /** Stands for the summary of a tenant that was in memory when its last term ended. */
  public static final TenantSummary UNKNOWN =
      new TenantSummary(
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          0,
          new Lag(0, 0, 0),
          new DeadLetters(0, 0, null, 0),
          Unfinished.NONE);

  /**
   * What the tenant's groups have yet to complete.
   *
   * @param backlog the sum over all groups, and over the queues that no group reads
   * @param dormantAtMicros from when all groups with a backlog count as dormant
   * @param troubledGroups groups with messages that are due, or with any while they are paused
   */
  public record Lag(long backlog, long dormantAtMicros, long troubledGroups) {
    private Lag plus(Lag more) {
      return new Lag(
          backlog + more.backlog,
          Math.max(dormantAtMicros, more.dormantAtMicros),
          troubledGroups + more.troubledGroups);
    }
  }

  /**
   * The tenant's dead letters.
   *
   * @param deepestQueue the queue that has most of them; null without any
   */
  public record DeadLetters(long count, long bytes, String deepestQueue, long deepestCount) {
    private DeadLetters plus(DeadLetters more) {
      var deeper = more.deepestCount > deepestCount ? more : this;
      return new DeadLetters(
          count + more.count, bytes + more.bytes, deeper.deepestQueue, deeper.deepestCount);
    }
  }

  /**
   * Where the pending messages are.
   *
   * @param queues those with pending messages
   * @param leases the cursors that have leased messages
   */
  public record Unfinished(long queues, long leases, long leasedMessages) {
    public static final Unfinished NONE = new Unfinished(0, 0, 0);

    private Unfinished plus(Unfinished more) {
      return new Unfinished(
          queues + more.queues, leases + more.leases, leasedMessages + more.leasedMessages);
    }
  }

  /** The summary with that of further queues of the tenant. */
  public TenantSummary plus(TenantSummary more) {
    return new TenantSummary(
        Math.min(wakeAtMicros, more.wakeAtMicros),
        heapBytes + more.heapBytes,
        queues + more.queues,
        partitions + more.partitions,
        groups + more.groups,
        messages + more.messages,
        pending + more.pending,
        storedBytes + more.storedBytes,
        fingerprint + more.fingerprint,
        lag.plus(more.lag),
        deadLetters.plus(more.deadLetters),
        unfinished.plus(more.unfinished));
  }

  /** Whether the figures are true; every queue takes some heap. */
  public boolean isKnown() {
    return heapBytes > 0;
  }
}
