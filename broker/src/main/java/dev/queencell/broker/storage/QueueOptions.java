package dev.queencell.broker.storage;

import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.queencell.platform.Json;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.node.ObjectNode;

/**
 * A queue's configuration, and the single definition of its options: a component with {@link
 * Option} is parsed, validated, stored and shown from that declaration alone.
 * docs/developers/queue-options.md states each option's effect. {@code namespace} and {@code task}
 * belong to the queue itself.
 *
 * <p>Queen MQ accepts any number for its options, so those are clamped here instead of refused. An
 * option whose default depends on the queue's mode or target is null while unset, and the method of
 * its name gives the value in force. A component without {@link Option} is internal state that the
 * broker records about the queue.
 *
 * @param chosenDelivery the mode that a delayed job or an option has chosen for all groups, which
 *     applies while none is declared; null if each group has its own. In {@code Group.options()} it
 *     is that group's mode
 * @param hasFormerRetries release 1.0 or an earlier one stored its options, and no call has reset
 *     its retries since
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
    @Option(byDefault = "null", unit = "retries") @JsonProperty("retryLimit") Integer ownRetryLimit,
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
    @Option(byDefault = "0", unit = "s") int ttl,
    @Option(byDefault = "0", unit = "messages") int maxSize,
    @Option(byDefault = "null", unit = "ms") @JsonProperty("retryDelay") Integer ownRetryDelay,
    @Option(byDefault = "false", shownAtDefault = false) boolean backPressure,
    @Option(
            byDefault = "",
            oneOf = {COUNTS_FAILURES, COUNTS_DELIVERIES},
            shownAtDefault = false)
        @JsonProperty("retryLimitCounts")
        String ownRetryLimitCounts,
    @Option(
            byDefault = LEASES_STRICT,
            oneOf = {LEASES_STRICT, LEASES_RELAXED},
            shownAtDefault = false)
        String leaseDurability,
    @Option(
            byDefault = "",
            oneOf = {"span", "jobs", "shared", "ordered"},
            shownAtDefault = false)
        @JsonProperty("delivery")
        @JsonSerialize(nullsUsing = DeliveryMode.NotSet.class)
        DeliveryMode ownDelivery,
    @Option(byDefault = "0", unit = "messages", min = 0, max = 120_000, shownAtDefault = false)
        int partitionConcurrency,
    @Option(byDefault = "0", unit = "deliveries", min = 0, max = 1_000_000, shownAtDefault = false)
        int partitionRate,
    @Option(byDefault = "1", unit = "s", min = 1, max = 86_400, shownAtDefault = false)
        int partitionRateSeconds,
    @Option(byDefault = "null", unit = "ms", min = 0) @JsonProperty("retryDelayMax")
        Integer ownRetryDelayMax,
    @Option(byDefault = "0", unit = "s", min = 0, max = 31_536_000, shownAtDefault = false)
        int emptyPartitionSeconds,
    @Option(byDefault = "{\"pops\":false,\"pushes\":false}", shownAtDefault = false) Paused paused,
    DeliveryMode chosenDelivery,
    boolean hasFormerRetries,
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

  /** The partition of the messages that name none. */
  public static final String DEFAULT_PARTITION = "Default";

  /** The lease time of a queue that a push or pop created. */
  public static final int LEASE_TIME_IMPLICIT_SECONDS = 60;

  public static final int LEASE_SECONDS_MAX = 86_400;

  private static final int POP_WAIT_MS_MAX = 60_000;

  /** The default retries of a kind of queue. */
  private record Retries(int limit, int delayMs, int delayMaxMs) {
    /** Few, since a retry holds up its partition. They outlast an outage of 7 s. */
    static final Retries IN_ORDER = new Retries(3, 1_000, 60_000);

    static final Retries SHARED = new Retries(10, 1_000, 60_000);

    /** In an SQS queue, the visibility timeout is the backoff. */
    static final Retries AT_ONCE = new Retries(3, 0, 0);

    static final Retries TARGET = new Retries(12, 5_000, 3_600_000);
  }

  /** The first backoff of a queue that has set only its maximum. */
  private static final int FIRST_DELAY_MS = 1_000;

  public QueueOptions {
    // SQS has a visibility timeout of 0.
    leaseTime = Math.clamp(leaseTime, sqs == null ? 1 : 0, LEASE_SECONDS_MAX);
    minPopWaitTime = Math.clamp(minPopWaitTime, 0, POP_WAIT_MS_MAX);
    ownRetryLimit = ownRetryLimit == null ? null : Math.max(0, ownRetryLimit);
    ownRetryDelay = ownRetryDelay == null ? null : Math.max(0, ownRetryDelay);
    delayedProcessing = Math.max(0, delayedProcessing);
    windowBuffer = Math.max(0, windowBuffer);
    retentionSeconds = Math.max(0, retentionSeconds);
    completedRetentionSeconds = Math.max(0, completedRetentionSeconds);
    maxWaitTimeSeconds = Math.max(0, maxWaitTimeSeconds);
    dedupWindowSeconds = Math.max(0, dedupWindowSeconds);
    ttl = Math.max(0, ttl);
    maxSize = Math.max(0, maxSize);
  }

  /** The default options, with another lease time. */
  public static QueueOptions defaults(int leaseTimeSeconds) {
    var values = OptionTable.defaults().put("leaseTime", leaseTimeSeconds);
    return Json.mapper().treeToValue(values, QueueOptions.class);
  }

  /** These options as JSON, with the default in force for each that is unset. */
  public ObjectNode inForce() {
    return Json.mapper()
        .<ObjectNode>valueToTree(this)
        .put("delivery", delivery().toString())
        .put("retryLimit", retryLimit())
        .put("retryLimitCounts", retryLimitCounts())
        .put("retryDelay", retryDelay())
        .put("retryDelayMax", retryDelayMax());
  }

  private Retries defaultRetries() {
    if (target != null && delivery() != SPAN) {
      return Retries.TARGET;
    }
    if (sqs != null || hasFormerRetries) {
      return Retries.AT_ONCE;
    }
    return delivery().keepsOrderIn(DEFAULT_PARTITION) ? Retries.IN_ORDER : Retries.SHARED;
  }

  public int retryLimit() {
    return ownRetryLimit == null ? defaultRetries().limit : ownRetryLimit;
  }

  /** An SQS queue leaves expired leases to its redrive policy, unless it says otherwise. */
  public String retryLimitCounts() {
    boolean followsSqs = sqs != null && ownRetryLimitCounts.isEmpty();
    return followsSqs ? COUNTS_FAILURES : ownRetryLimitCounts;
  }

  /** The first backoff, in milliseconds. */
  public int retryDelay() {
    if (ownRetryDelay != null) {
      return ownRetryDelay;
    }
    boolean hasOnlyMax = ownRetryDelayMax != null && ownRetryDelayMax > 0;
    return hasOnlyMax ? FIRST_DELAY_MS : defaultRetries().delayMs;
  }

  /** The milliseconds up to which the backoff doubles; 0 for a constant backoff. */
  public int retryDelayMax() {
    if (ownRetryDelayMax != null) {
      return ownRetryDelayMax;
    }
    return ownRetryDelay == null ? defaultRetries().delayMaxMs : 0;
  }

  /** The backoff after a message's n-th delivery has failed. */
  public long retryDelayMs(int deliveries) {
    int max = retryDelayMax();
    int doublings = Math.clamp(deliveries - 1, 0, Integer.SIZE - 1);
    return max == 0 ? retryDelay() : Math.min((long) retryDelay() << doublings, max);
  }

  /** Whether the other options have the same retry backoff. */
  public boolean hasBackoffOf(QueueOptions other) {
    return retryDelay() == other.retryDelay() && retryDelayMax() == other.retryDelayMax();
  }

  /** A broker time as the queue's first cell would count it, so that no move changes it. */
  public long unshiftedMicros(long micros) {
    return timeShift == null ? micros : micros - timeShift.totalMicros;
  }

  /** The broker time of an {@link #unshiftedMicros} value. */
  public long shiftedMicros(long unshifted) {
    return timeShift == null ? unshifted : unshifted + timeShift.totalMicros;
  }

  /**
   * Decides the delivery mode of a consumer group. The first of these that applies wins:
   *
   * <ol>
   *   <li>the queue's option {@code delivery};
   *   <li>the mode that a delayed job or another option has chosen for the queue;
   *   <li>{@code span}, if an option is set that only this mode has;
   *   <li>the mode that the group's first pop has asked for.
   * </ol>
   */
  public DeliveryMode deliveryFor(DeliveryMode ofFirstPop) {
    if (ownDelivery != null) {
      return ownDelivery;
    }
    if (chosenDelivery != null) {
      return chosenDelivery;
    }
    return needsSpans() ? SPAN : ofFirstPop;
  }

  /** The mode of a group whose first pop has asked for none. */
  public DeliveryMode delivery() {
    return deliveryFor(SPAN);
  }

  public boolean declaresDelivery() {
    return ownDelivery != null;
  }

  /** Whether all groups have the same mode; otherwise the first pop of each one decides. */
  public boolean hasMode() {
    return deliveryFor(JOBS) == deliveryFor(SPAN);
  }

  public boolean isSpanForAll() {
    return deliveryFor(JOBS) == SPAN;
  }

  /** Whether an option is set that "span" lacks. */
  public boolean needsJobs() {
    return partitionRate > 0 || partitionConcurrency > 0;
  }

  /** Whether an option is set that only "span" has. */
  public boolean needsSpans() {
    return windowBuffer > 0 || relaxesLeases();
  }

  /** Whether the queue has had delayed jobs, and a partition lets later ones overtake them. */
  public boolean defersJobsIn(String partition) {
    return delaysMessages && !delivery().keepsOrderIn(partition);
  }

  /** Whether {@code retry} and expired leases count towards {@code retryLimit}. */
  public boolean countsDeliveries() {
    return ownRetryLimitCounts.equals(COUNTS_DELIVERIES);
  }

  /** Whether a delivery uses up a limit even if no handler starts, which rules out prefetching. */
  public boolean limitsDeliveries() {
    return needsJobs() || countsDeliveries();
  }

  /**
   * How many leases of a message may expire in a row, unacknowledged, before the message becomes a
   * dead letter; 0 for any number. The bound is twice the attempts, and applies to a queue that
   * keeps dead letters and has no {@code retryLimitCounts}.
   */
  public int unansweredMax() {
    if (!retryLimitCounts().isEmpty() || !deadLetters()) {
      return 0;
    }
    return Math.clamp(2 * (retryLimit() + 1L), UNANSWERED_MIN, Integer.MAX_VALUE);
  }

  public boolean relaxesLeases() {
    return leaseDurability.equals(LEASES_RELAXED);
  }

  /** Dead letters are kept unless both switches are off. */
  public boolean deadLetters() {
    return deadLetterQueue || dlqAfterMaxRetries;
  }
}
