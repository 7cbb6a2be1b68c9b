package dev.queencell.broker.storage;

/**
 * Totals of a tenant's queues that are unloaded from the broker's memory, so that the broker can
 * report on the tenant without loading it. Once all its queues are unloaded, the totals stay valid
 * until the tenant is loaded again.
 *
 * @param wakeAtMicros when retention or a deadline requires a load; {@code Long.MAX_VALUE} for
 *     never
 * @param heapBytes the heap that was accounted for the tenant
 * @param groups those that count towards the plan's limit
 * @param messages the stored messages
 * @param pending the messages that the slowest group of each queue has not completed
 * @param storedBytes of the messages, as they count towards the storage quota
 * @param fingerprint a hash of the queues, by which changes are detected for the proxies
 * @param targetDueMicros when a queue's target may next have a message to get; {@code
 *     Long.MAX_VALUE} for never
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
    Unfinished unfinished,
    long targetDueMicros) {
  /** The placeholder for a tenant that was still loaded when the last term ended. */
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
          Unfinished.NONE,
          Long.MAX_VALUE);

  /**
   * The consumer lag of an unloaded tenant: the messages that its groups have yet to complete.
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
   * The number and size of an unloaded tenant's dead letters.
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
   * Counts of an unloaded tenant's unfinished work.
   *
   * @param queues the queues with pending messages
   * @param leases the cursors that have leased messages
   */
  public record Unfinished(long queues, long leases, long leasedMessages) {
    public static final Unfinished NONE = new Unfinished(0, 0, 0);

    private Unfinished plus(Unfinished more) {
      return new Unfinished(
          queues + more.queues, leases + more.leases, leasedMessages + more.leasedMessages);
    }
  }

  /** The sum of this summary and that of further queues of the tenant. */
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
        unfinished.plus(more.unfinished),
        Math.min(targetDueMicros, more.targetDueMicros));
  }

  /** Whether this is a real summary rather than {@link #UNKNOWN}; every queue takes some heap. */
  public boolean isKnown() {
    return heapBytes > 0;
  }
}
