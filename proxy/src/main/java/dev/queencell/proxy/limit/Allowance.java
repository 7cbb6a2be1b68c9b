package dev.queencell.proxy.limit;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.proxy.body.Messages;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.Denial.Reason;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Checks one request against the limits of its tenant's plan: request rate, size and rate of
 * messages, byte rate, and the number of long polls. The methods take plain values, independent of
 * the wire protocol, and throw a {@link Denial} when a limit is exceeded. Size limits are always
 * enforced; the others only if the operator has switched enforcement on.
 *
 * <p>Otherwise, in shadow mode, a request that would have been denied is logged and continues, but
 * takes no more tokens and counts towards no cap. So shadow mode makes the same decisions as
 * enforcement would.
 *
 * <p>Not thread-safe; one instance per request.
 */
public final class Allowance {
  /**
   * The settings and services that the limit checks of all requests share.
   *
   * @param batchItemsMax the most messages per request if the plan sets no limit
   * @param cellParkedMax the most long polls of all clusters together
   */
  public record Rules(
      long batchItemsMax,
      long cellParkedMax,
      BooleanSupplier enforced,
      Inventory inventory,
      Notes notes) {}

  /** A listener that is notified when a request exceeds a limit of its plan. */
  public interface Notes {
    /** A limit has denied a request. */
    void blocked(ClusterView cluster, String limit);

    /** A limit would have denied a request if limits were enforced. */
    void wouldBlock(ClusterView cluster, String limit);
  }

  /**
   * The purpose of a request, which decides whether it may pass when its cluster has exceeded the
   * request rate limit.
   */
  public enum Purpose {
    /** Stores messages: passes within the {@link ProducerShare}. */
    PRODUCE,
    /** Takes messages: passes on the {@link ConsumerCredit}. */
    CONSUME,
    /** A settlement, which only acknowledges, renews or releases: always passes. */
    SETTLE,
    /** Reads metrics: passes at a low rate, since Prometheus retries no scrape. */
    SCRAPE,
    /** Looks up an SQS queue, as programs do before they send: passes on a second bucket. */
    LOOKUP,
    /** Anything else: denied. */
    OTHER
  }

  /** Whether a request holds one of the limited slots for long polls. */
  private enum Slot {
    NONE,
    OWN,
    /** Shadow mode has admitted the long poll beyond the limit. */
    OVER
  }

  private static final int PARKED_RETRY_SECONDS = 5;

  /** Published clients give up after 30 s. */
  private static final long BYTES_PAUSE_MS_MAX = 20_000;

  private final ClusterView cluster;
  private final ClusterUse use;
  private final ClusterLimits limits;
  private final Rules rules;
  private final Deadline deadline;
  private TokenWait tokenWait = () -> 0;
  private boolean shadowDenied;
  private boolean isOnProducerShare;
  private boolean isAssuredScrape;
  private Slot slot = Slot.NONE;
  private long promisedBatch;
  private long advanceBytes;

  /** The messages that the request would store. */
  private long pushItems;

  public Allowance(Rules rules, ClusterView cluster, ClusterUse use, Deadline deadline) {
    this.rules = rules;
    this.deadline = deadline;
    this.cluster = cluster;
    this.limits = cluster.limits();
    this.use = use;
  }

  public ClusterView cluster() {
    return cluster;
  }

  public ClusterUse use() {
    return use;
  }

  public boolean isEnforced() {
    return rules.enforced.getAsBoolean();
  }

  public boolean isShadowDenied() {
    return shadowDenied;
  }

  public long pushItems() {
    return pushItems;
  }

  /**
   * Lets the request wait for its tokens, on the caller's thread. Taking tokens may then throw an
   * {@link AbandonedException}.
   */
  public void waitForTokens(TokenWait wait) {
    tokenWait = wait;
  }

  /**
   * Takes the token of a request.
   *
   * @return for how many milliseconds the request is to pause; not 0 only in a flood of settlements
   */
  public long takeRequest(Purpose purpose) {
    if (purpose == Purpose.SETTLE) {
      use.noteWork();
    }
    isAssuredScrape = purpose == Purpose.SCRAPE && use.takeScrape();
    int waitSeconds = use.awaitTokens(purpose, () -> tryRequest(purpose), tokenWait);
    if (waitSeconds == ClusterUse.GRANTED) {
      if (purpose == Purpose.PRODUCE) {
        use.earnRequests(1);
      }
    } else if (purpose == Purpose.SETTLE) {
      use.overdrawRequest();
      return rules.enforced.getAsBoolean() ? use.excessPauseMs(1) : 0;
    } else if (purpose == Purpose.PRODUCE && limits.get(PlanLimit.REQ_BURST) == 0) {
      deny(new Denial(Reason.REQUESTS, "req_burst is 0, so the plan allows no push"));
    } else {
      deny(new Denial(Reason.REQUESTS, "request rate limit exceeded", waitSeconds));
    }
    return 0;
  }

  private int tryRequest(Purpose purpose) {
    int waitSeconds = use.takeRequest();
    if (waitSeconds == ClusterUse.GRANTED) {
      if (purpose == Purpose.PRODUCE) {
        use.countPush();
      }
      return ClusterUse.GRANTED;
    }
    return switch (purpose) {
      case PRODUCE -> {
        int untilShared = use.takeRequestOfShare(waitSeconds);
        isOnProducerShare = untilShared == ClusterUse.GRANTED;
        yield untilShared;
      }
      case CONSUME -> use.takeRequestOnCredit() ? ClusterUse.GRANTED : waitSeconds;
      case SCRAPE -> isAssuredScrape ? ClusterUse.GRANTED : waitSeconds;
      case LOOKUP -> use.takeLookup() ? ClusterUse.GRANTED : waitSeconds;
      case SETTLE, OTHER -> waitSeconds;
    };
  }

  /**
   * The milliseconds for which the byte rate limit delays the request. {@link #resume} follows the
   * delay. A delay beyond the deadline is denied.
   */
  public long bytesPauseMs() {
    long pauseMs = shadowDenied || isAssuredScrape ? 0 : use.bytesPauseMs();
    if (pauseMs == 0) {
      return 0;
    }
    long pauseMsMax = Math.min(BYTES_PAUSE_MS_MAX, deadline.leftMs());
    if (pauseMs > pauseMsMax) {
      int seconds = Limit.retrySeconds(pauseMs - pauseMsMax, 1_000);
      deny(new Denial(Reason.BYTES, "byte rate limit exceeded", seconds));
    } else if (rules.enforced.getAsBoolean()) {
      // Charged in advance, or all requests that are delayed now would resume at the same instant.
      advanceBytes = use.largeResponseBytes();
      use.bookBytes(advanceBytes);
      return pauseMs;
    }
    return 0;
  }

  /** Ends the delay, and refunds the bytes that were charged in advance. */
  public void resume() {
    use.giveBackBytes(advanceBytes);
    advanceBytes = 0;
  }

  /** Charges bytes of the request or its response to the byte rate limit. */
  public void moved(long bytes) {
    if (!shadowDenied) {
      use.bookBytes(bytes);
    }
  }

  /**
   * Checks the sizes of messages. Takes nothing.
   *
   * @param isBatch whether the plan's cap on the messages of one push applies
   */
  public void checkSizes(Messages messages, boolean isBatch) {
    long ofPlan = limits.get(PlanLimit.MAX_BATCH_ITEMS);
    long itemsMax = ofPlan == ClusterLimits.UNLIMITED ? rules.batchItemsMax : ofPlan;
    if (isBatch && messages.count() > itemsMax) {
      throw new Denial(
          Reason.ITEMS,
          "the request carries %d messages; the limit is %d messages"
              .formatted(messages.count(), itemsMax));
    }
    long payloadMax = limits.get(PlanLimit.MAX_PAYLOAD_BYTES);
    if (payloadMax != ClusterLimits.UNLIMITED && messages.largestBytes() > payloadMax) {
      throw new Denial(
          Reason.SIZE,
          "the payload of item %d is %d bytes; the limit is %d bytes"
              .formatted(messages.largestIndex(), messages.largestBytes(), payloadMax));
    }
    long burst = use.messageBurst();
    if (messages.count() > burst) {
      // No wait would help, so this is a size error, not a rate error.
      var text =
          "the request carries %d messages; msgs_burst allows at most %d messages at once"
              .formatted(messages.count(), burst);
      deny(new Denial(Reason.ITEMS, text));
    }
  }

  /** Takes the tokens of messages that are to be stored. */
  public void admit(Messages messages) {
    takeMessages(messages.count());
    pushItems = messages.count();
  }

  /** Takes tokens from the message bucket only. */
  public void takeMessages(long count) {
    int waitSeconds =
        shadowDenied
            ? ClusterUse.GRANTED
            : use.awaitTokens(Purpose.PRODUCE, () -> use.takeMessages(count), tokenWait);
    if (waitSeconds != ClusterUse.GRANTED) {
      deny(new Denial(Reason.MESSAGES, "message rate limit exceeded", waitSeconds));
    } else if (!shadowDenied && !isOnProducerShare && limits.has(PlanLimit.MAX_MSGS_PER_SEC)) {
      // Debt does not delay a push on the share, so pops for all its messages would exceed the
      // rate.
      use.earnRequests(count - 1);
    }
  }

  /**
   * A queue's options as {@link Inventory#options} gives them. In shadow mode, which must refuse
   * nothing, an unavailable broker counts as one without the queue.
   */
  public Optional<JsonNode> optionsOf(String queue) {
    var options = deadline.await(() -> rules.inventory.options(cluster, queue));
    return options.isPresent() || rules.enforced.getAsBoolean()
        ? options
        : Optional.of(MissingNode.getInstance());
  }

  /** Refunds the message tokens after the broker's refusal for a cap or the storage quota. */
  public void refusedByBroker(Reason reason) {
    rules.notes.blocked(cluster, reason.label());
    if (reason == Reason.STORAGE) {
      use.wasRefusedStorage = true;
    }
    if (!shadowDenied) {
      use.giveBackMessages(pushItems);
    }
  }

  /** The broker would have refused the request for a cap outside shadow mode. */
  public void notedByBroker(Reason reason) {
    if (!shadowDenied) {
      notedInShadow(reason);
      use.giveBackMessages(pushItems);
    }
  }

  /** True when {@link #takeBatch} may return less than was wanted. */
  public boolean limitsBatch() {
    return limits.has(PlanLimit.MAX_MSGS_PER_SEC) && rules.enforced.getAsBoolean();
  }

  /** How many messages the request may take, from 1 to {@code wanted}. */
  public long takeBatch(long wanted) {
    promisedBatch = use.promiseBatch(wanted);
    return promisedBatch;
  }

  /**
   * Takes a slot for a pop that may wait, until {@link #unpark}.
   *
   * @return false when there is none. The pop must then not wait, and {@link #noSlot} refuses it if
   *     it finds nothing.
   */
  public boolean park() {
    if (!shadowDenied) {
      if (use.park(rules.cellParkedMax)) {
        slot = Slot.OWN;
        return true;
      }
      // Workers without a slot keep polling, and could take every request from the producers.
      use.noteWork();
      if (isEnforced()) {
        return false;
      }
      notedInShadow(Reason.PARKED_POPS);
    }
    use.parkOver();
    slot = Slot.OVER;
    return true;
  }

  /** Notes and returns the denial of a long poll that got no slot, and has found no message. */
  public Denial noSlot() {
    rules.notes.blocked(cluster, Reason.PARKED_POPS.label());
    var limit = use.mayPark() ? "the cell has no free slot" : "max_parked_pops is reached";
    return new Denial(Reason.PARKED_POPS, "too many waiting pops: " + limit, PARKED_RETRY_SECONDS);
  }

  public boolean isParked() {
    return slot != Slot.NONE;
  }

  /** Releases the slot; false when the request holds none. */
  public boolean unpark() {
    boolean wasParked = isParked();
    if (wasParked) {
      use.unpark(slot == Slot.OWN);
      slot = Slot.NONE;
    }
    return wasParked;
  }

  /** Debits delivered messages from the message bucket. */
  public void debitDelivered(long messages) {
    if (!shadowDenied) {
      use.debitDelivered(messages);
    }
  }

  /** Releases the tokens that were promised to a pop. Idempotent. */
  public void end() {
    if (promisedBatch > 0) {
      use.releaseBatch(promisedBatch);
      promisedBatch = 0;
    }
  }

  /** Throws the denial if limits are enforced, and only logs it otherwise. */
  public void deny(Denial denial) {
    if (shadowDenied) {
      return;
    }
    if (rules.enforced.getAsBoolean()) {
      rules.notes.blocked(cluster, denial.reason().label());
      throw denial;
    }
    notedInShadow(denial.reason());
  }

  private void notedInShadow(Reason reason) {
    shadowDenied = true;
    rules.notes.wouldBlock(cluster, reason.label());
  }
}
