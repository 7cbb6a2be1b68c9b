package dev.queencell.broker.store;

/**
 * The options of a queue as the contract names them, seconds and milliseconds as there; the two
 * that name the queue's place ({@code namespace}, {@code task}) belong to the queue itself.
 *
 * <p>Stored as given: the contract validates few of them, and readers clamp what they use.
 *
 * @param ttlEnforced {@code ttl} was set by a configure call. Its default has never been enforced
 *     for anybody, and must not begin to hide messages of queues that did not ask for it.
 * @param retryDelayEnforced the same of {@code retryDelay}
 * @param retryLimitAsked {@code retryLimit} was set by a configure call
 * @param retryLimitCounts {@link #COUNTS_FAILURES}, {@link #COUNTS_DELIVERIES}, or empty
 * @param delaysMessages some message of the queue has had a delay of its own
 * @param backPressure a full queue answers a push with 429
 * @param leaseDurability {@link #LEASES_STRICT} or {@link #LEASES_RELAXED}
 * @param paused the queue's pauses
 * @param pauser who began the newest of the pauses; null without a pause, and when it is unknown
 */
public record QueueOptions(
    int leaseTime,
    int retryLimit,
    boolean deadLetterQueue,
    boolean dlqAfterMaxRetries,
    int delayedProcessing,
    int windowBuffer,
    int minPopWaitTime,
    boolean retentionEnabled,
    int retentionSeconds,
    int completedRetentionSeconds,
    int maxWaitTimeSeconds,
    boolean encryptionEnabled,
    int dedupWindowSeconds,
    String retentionSinkHold,
    int retentionSinkHoldMaxSeconds,
    int priority,
    int ttl,
    int maxSize,
    int retryDelay,
    boolean ttlEnforced,
    boolean retryDelayEnforced,
    boolean retryLimitAsked,
    String retryLimitCounts,
    boolean delaysMessages,
    boolean backPressure,
    String leaseDurability,
    Paused paused,
    Pauser pauser) {

  /**
   * Who paused a queue; see {@link Caller.Shown}.
   *
   * @param at in RFC 3339
   */
  public record Pauser(String name, String address, String userAgent, String at) {}

  /**
   * The pauses of one queue.
   *
   * @param pops nothing is delivered; waiting pops stay waiting
   * @param pushes new messages are refused
   */
  public record Paused(boolean pops, boolean pushes) {
    public static final Paused NOTHING = new Paused(false, false);
  }

  /** Only {@code failed} acknowledgements count towards {@code retryLimit}. */
  public static final String COUNTS_FAILURES = "failures";

  /** Every delivery counts that does not end with a completed message. */
  public static final String COUNTS_DELIVERIES = "deliveries";

  /** So many leases in a row may always end without a word. */
  private static final int UNANSWERED_MIN = 6;

  /** Every lease is durable before it is answered. */
  public static final String LEASES_STRICT = "strict";

  /** Young leases stay in memory. */
  public static final String LEASES_RELAXED = "relaxed";

  /** Lease of a queue that a push or pop created. */
  public static final int LEASE_TIME_IMPLICIT_SECONDS = 60;

  /** Lease of a queue that configure created. */
  public static final int LEASE_TIME_CONFIGURED_SECONDS = 300;

  public static QueueOptions defaults(int leaseTimeSeconds) {
    return new QueueOptions(
        leaseTimeSeconds,
        3,
        true,
        true,
        0,
        0,
        0,
        false,
        0,
        0,
        0,
        false,
        3600,
        "",
        604_800,
        0,
        3600,
        0,
        1000,
        false,
        false,
        false,
        "",
        false,
        false,
        LEASES_STRICT,
        Paused.NOTHING,
        null);
  }

  /** How old a message may be to be delivered, in seconds; 0 for any age. */
  public int ttlInForceSeconds() {
    return ttlEnforced ? Math.max(0, ttl) : 0;
  }

  /** How long a partition rests after a failure; 0 for not at all. */
  public int retryDelayInForceMs() {
    return retryDelayEnforced ? Math.max(0, retryDelay) : 0;
  }

  /** Whether {@code retry} and expired leases count towards {@code retryLimit}. */
  public boolean countsDeliveries() {
    return retryLimitCounts.equals(COUNTS_DELIVERIES);
  }

  /**
   * How many leases of a message may end in a row without a word before it becomes a dead letter; 0
   * for any number. A bound of its own, twice as wide as {@code retryLimit}, for a queue that has
   * set that limit and says no more.
   */
  public int unansweredMax() {
    if (!retryLimitAsked || !retryLimitCounts.isEmpty() || !deadLetters()) {
      return 0;
    }
    return Math.clamp(2 * (retryLimit + 1L), UNANSWERED_MIN, Integer.MAX_VALUE);
  }

  public boolean relaxesLeases() {
    return leaseDurability.equals(LEASES_RELAXED);
  }

  /** Dead letters are kept unless both switches are off. */
  public boolean deadLetters() {
    return deadLetterQueue || dlqAfterMaxRetries;
  }
}
