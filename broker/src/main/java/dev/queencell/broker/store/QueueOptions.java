package dev.queencell.broker.store;

import dev.queencell.platform.Json;

/**
 * A queue's configuration, and the single definition of its options: a component with {@link
 * Option} is parsed, validated, stored and shown from that declaration alone.
 * docs/developers/queue-options.md states each option's effect. {@code namespace} and {@code task}
 * belong to the queue itself.
 *
 * <p>A number without bounds is stored as given, as Queen MQ does, and clamped where it is used. A
 * component without {@link Option} is internal state that the broker records about the queue.
 *
 * @param ttlEnforced a configure call sent {@code ttl}. The default of {@code ttl} is only shown:
 *     it must not hide messages of queues that did not set it.
 * @param retryDelayEnforced a configure call sent {@code retryDelay}
 * @param retryLimitAsked a configure call sent {@code retryLimit}
 * @param delaysMessages some message of the queue has had a delay of its own
 * @param orphanedAtMicros when the deletion of the queue's last group began, if that group left
 *     waiting jobs; else 0
 * @param upgradedAtMicros for 30 days after an upgrade to release 0.8, when the queue was first
 *     loaded, or -1 before that; 0 otherwise, and without a group that pops by name
 * @param defaultRetentionSeconds the default retention of the plan under which the queue was
 *     created; 0 for none
 * @param partitionsMax the partitions that the plan includes, once the queue has more; else 0
 * @param pauser who began the latest pause; null without a pause, or if unknown
 * @param timeShift null unless a move between cells has converted the stored times
 * @param sqs the additional options of an SQS queue; null for a native queue
 * @param target the endpoint to which the messages are delivered; null for none
 */
public record QueueOptions(
    @Option(byDefault = "300", unit = "s") int leaseTime,
    @Option(byDefault = "3", unit = "retries", sentFlag = "retryLimitAsked") int retryLimit,
    @Option(byDefault = "true") boolean deadLetterQueue,
    @Option(byDefault = "true") boolean dlqAfterMaxRetries,
    @Option(byDefault = "0", unit = "s") int delayedProcessing,
    @Option(byDefault = "0", unit = "s") int windowBuffer,
    @Option(byDefault = "0", unit = "ms") int minPopWaitTime,
    @Option(byDefault = "false") boolean retentionEnabled,
    @Option(byDefault = "0", unit = "s") int retentionSeconds,
    @Option(byDefault = "0", unit = "s") int completedRetentionSeconds,
    @Option(byDefault = "0", unit = "s") int maxWaitTimeSeconds,
    @Option(byDefault = "false") boolean encryptionEnabled,
    @Option(byDefault = "3600", unit = "s") int dedupWindowSeconds,
    @Option(byDefault = "", pattern = "[A-Za-z0-9._-]{0,64}") String retentionSinkHold,
    @Option(byDefault = "604800", unit = "s", min = 60, max = 31_536_000)
        int retentionSinkHoldMaxSeconds,
    @Option(byDefault = "0") int priority,
    @Option(byDefault = "3600", unit = "s", sentFlag = "ttlEnforced") int ttl,
    @Option(byDefault = "0", unit = "messages") int maxSize,
    @Option(byDefault = "1000", unit = "ms", sentFlag = "retryDelayEnforced") int retryDelay,
    @Option(byDefault = "false", shownAtDefault = false) boolean backPressure,
    @Option(
            byDefault = "",
            oneOf = {COUNTS_FAILURES, COUNTS_DELIVERIES},
            shownAtDefault = false)
        String retryLimitCounts,
    @Option(
            byDefault = LEASES_STRICT,
            oneOf = {LEASES_STRICT, LEASES_RELAXED},
            shownAtDefault = false)
        String leaseDurability,
    @Option(
            byDefault = DELIVERY_SPAN,
            oneOf = {DELIVERY_SPAN, DELIVERY_SHARED, DELIVERY_ORDERED},
            shownAtDefault = false)
        String delivery,
    @Option(byDefault = "0", unit = "messages", min = 0, max = 120_000, shownAtDefault = false)
        int partitionConcurrency,
    @Option(byDefault = "0", unit = "deliveries", min = 0, max = 1_000_000, shownAtDefault = false)
        int partitionRate,
    @Option(byDefault = "1", unit = "s", min = 1, max = 86_400, shownAtDefault = false)
        int partitionRateSeconds,
    @Option(byDefault = "0", unit = "ms", min = 0, shownAtDefault = false) int retryDelayMax,
    @Option(byDefault = "0", unit = "s", min = 0, max = 31_536_000, shownAtDefault = false)
        int emptyPartitionSeconds,
    @Option(byDefault = "{\"pops\":false,\"pushes\":false}", shownAtDefault = false) Paused paused,
    boolean ttlEnforced,
    boolean retryDelayEnforced,
    boolean retryLimitAsked,
    boolean delaysMessages,
    long orphanedAtMicros,
    long upgradedAtMicros,
    int defaultRetentionSeconds,
    int partitionsMax,
    Pauser pauser,
    TimeShift timeShift,
    SqsOptions sqs,
    Target target) {

  /**
   * The client that paused a queue, and when; see {@link Caller.Shown}.
   *
   * @param at in RFC 3339
   */
  public record Pauser(String name, String address, String userAgent, String at) {}

  /**
   * How far moves between cells have shifted a queue's stored timestamps to match the new cell's
   * clock: in total, and by the latest move that shifted them.
   */
  public record TimeShift(long totalMicros, long latestMicros) {}

  /**
   * Whether a queue's pops and its pushes are paused.
   *
   * @param pops nothing is delivered; waiting pops keep waiting
   * @param pushes new messages are refused
   */
  public record Paused(boolean pops, boolean pushes) {
    public static final Paused NOTHING = new Paused(false, false);
  }

  /** Only {@code failed} acknowledgements count towards {@code retryLimit}. */
  public static final String COUNTS_FAILURES = "failures";

  /** Every delivery counts that does not end with a completed message. */
  public static final String COUNTS_DELIVERIES = "deliveries";

  /** The minimum of {@link #unansweredMax}. */
  private static final int UNANSWERED_MIN = 6;

  /** Every lease is durable before the pop's response is sent. */
  public static final String LEASES_STRICT = "strict";

  /** A pop responds at once, and its lease is written only when it has lasted a while. */
  public static final String LEASES_RELAXED = "relaxed";

  /** One consumer at a time holds the next messages of a partition. */
  public static final String DELIVERY_SPAN = "span";

  /** Each message has its own lease, and waits for no other. */
  public static final String DELIVERY_SHARED = "shared";

  /** Each message has its own lease, and overtakes no other. */
  public static final String DELIVERY_ORDERED = "ordered";

  /** The lease time of a queue that a push or pop created. */
  public static final int LEASE_TIME_IMPLICIT_SECONDS = 60;

  /** The default options, with another lease time. */
  public static QueueOptions defaults(int leaseTimeSeconds) {
    var values = OptionTable.defaults().put("leaseTime", leaseTimeSeconds);
    return Json.mapper().treeToValue(values, QueueOptions.class);
  }

  /** How old a message may be to be delivered, in seconds; 0 for any age. */
  public int ttlInForceSeconds() {
    return ttlEnforced ? Math.max(0, ttl) : 0;
  }

  /**
   * The backoff after a message's n-th delivery has failed. With {@code retryDelayMax} it doubles
   * with each delivery.
   */
  public long retryDelayMs(int deliveries) {
    if (retryDelayMax == 0) {
      return retryDelayEnforced ? Math.max(0, retryDelay) : 0;
    }
    int doublings = Math.clamp(deliveries - 1, 0, Integer.SIZE - 1);
    return Math.clamp((long) retryDelay << doublings, 0, retryDelayMax);
  }

  /** Whether the other options have the same retry backoff. */
  public boolean hasBackoffOf(QueueOptions other) {
    return retryDelayMs(1) == other.retryDelayMs(1) && retryDelayMax == other.retryDelayMax;
  }

  /** A broker time as the queue's first cell would count it, so that no move changes it. */
  public long unshiftedMicros(long micros) {
    return timeShift == null ? micros : micros - timeShift.totalMicros;
  }

  /** The broker time of an {@link #unshiftedMicros} value. */
  public long shiftedMicros(long unshifted) {
    return timeShift == null ? unshifted : unshifted + timeShift.totalMicros;
  }

  /** Whether a lease covers a span of a partition, and not single messages. */
  public boolean leasesSpans() {
    return delivery.equals(DELIVERY_SPAN);
  }

  /** Whether {@code retry} and expired leases count towards {@code retryLimit}. */
  public boolean countsDeliveries() {
    return retryLimitCounts.equals(COUNTS_DELIVERIES);
  }

  /**
   * How many leases of a message may expire in a row, unacknowledged, before the message becomes a
   * dead letter; 0 for any number. The bound is twice {@code retryLimit}, and applies to a queue
   * that has set that limit and not {@code retryLimitCounts}.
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
