package dev.queencell.proxy.limit;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.share.Throttle;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.Allowance.Purpose;
import java.util.EnumMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;

/**
 * One cluster's current use of its plan limits: token buckets for requests, messages and bytes, and
 * the count of its long polls. A cluster is a tenant's set of queues. A limit that the plan does
 * not set has no state and costs nothing.
 *
 * <p>Thread-safe.
 */
public final class ClusterUse {
  /** The result of {@link #takeRequest} and {@link #takeMessages} when the tokens are granted. */
  public static final int GRANTED = Limit.GRANTED;

  /** The rate of refusals, and of settlements beyond the limit, that are not delayed. */
  private static final long EXCESS_PER_SECOND = 50;

  private static final long EXCESS_BURST = 200;

  /** Scrapes that pass whatever else the cluster has used. */
  private static final double SCRAPES_PER_SECOND = 0.5;

  private static final long SCRAPES_BURST = 5;

  /** Settlements overdraw the request bucket by at most this many bursts. */
  private static final long OVERDRAFT_BURSTS = 2;

  /** A cluster with fewer waiting pops may take one of the cell's spare slots. */
  private static final int MODEST_PARKED = 4;

  /** The cell's slots divided by this number are the spare slots, which come on top. */
  private static final int SPARE_PARKED_PARTS = 16;

  /** Producers have their share for this long after workers were last seen. */
  private static final long WORKING_NS = TimeUnit.MINUTES.toNanos(1);

  /** Kept for the cluster's next call to its broker; null before the first. */
  public volatile TenantHeaders headers;

  /** The broker has refused a request for the storage quota since the cluster's last inventory. */
  public volatile boolean wasRefusedStorage;

  private final CellUse cell;
  private final ConsumerCredit credit = new ConsumerCredit();
  private final AtomicInteger parked = new AtomicInteger();
  private final AtomicInteger over = new AtomicInteger();

  private final UUID uuid;
  private volatile ClusterView cluster;
  private volatile ClusterLimits limits;
  private volatile int proxies;
  private volatile Limit requests;
  private volatile Limit messages;
  private volatile ProducerShare requestShare;
  private volatile ProducerShare messageShare;
  private volatile long workingUntilNs;
  private volatile long lastWorkNs;
  private volatile String policy;
  private volatile long lastUsedNs;
  private volatile LocalLimit bytes;
  private volatile long largeResponseBytes;

  // Created on first use; most clusters never need them.
  private Throttle excess;
  private Throttle scrapes;
  private volatile LocalLimit lookups;
  private Map<Purpose, TokenQueue> tokenQueues;

  ClusterUse(ClusterView cluster, CellUse cell) {
    this.cell = cell;
    this.uuid = UUID.fromString(cluster.id());
    this.workingUntilNs = cell.clock.getAsLong();
    this.lastWorkNs = workingUntilNs - WORKING_NS;
    use(cluster);
  }

  /** Records a use, and updates the buckets to the current limits and number of proxies. */
  void use(ClusterView current) {
    lastUsedNs = cell.clock.getAsLong();
    cluster = current;
    if (!current.limits().equals(limits) || cell.proxies() != proxies) {
      apply(current.limits());
    }
  }

  /** Takes a request's token; returns {@link #GRANTED} or the seconds to wait. */
  public int takeRequest() {
    var bucket = requests;
    return bucket == null ? GRANTED : bucket.take(1);
  }

  /** Counts a request token that the bucket has granted to a push. */
  void countPush() {
    if (requests != null) {
      requestShare.count(1, cell.clock.getAsLong());
    }
  }

  /**
   * Takes a push's token from an empty bucket, if the {@link ProducerShare} allows it.
   *
   * @param bucketSeconds the wait with which the bucket has refused the token
   * @return {@link #GRANTED}, or the seconds until the bucket or the share has the token
   */
  int takeRequestOfShare(int bucketSeconds) {
    var bucket = requests;
    return bucket == null ? GRANTED : overdraw(requestShare, bucket, 1, bucketSeconds);
  }

  private int overdraw(ProducerShare share, Limit bucket, long tokens, int bucketSeconds) {
    long nowNs = cell.clock.getAsLong();
    return nowNs - workingUntilNs < 0
        ? Math.min(bucketSeconds, share.overdraw(bucket, tokens, nowNs))
        : bucketSeconds;
  }

  /**
   * Records a delivery, a settlement, or a long poll without a slot. A single one does not count as
   * a worker: its debt ends by itself.
   */
  void noteWork() {
    long nowNs = cell.clock.getAsLong();
    if (nowNs - lastWorkNs < WORKING_NS) {
      workingUntilNs = nowNs + WORKING_NS;
    }
    lastWorkNs = nowNs;
  }

  /** Takes tokens for pushed messages; returns {@link #GRANTED} or the seconds to wait. */
  public int takeMessages(long count) {
    var bucket = messages;
    if (bucket == null) {
      return GRANTED;
    }
    int waitSeconds = bucket.take(count);
    if (waitSeconds == GRANTED) {
      messageShare.count(count, cell.clock.getAsLong());
    } else {
      waitSeconds = overdraw(messageShare, bucket, count, waitSeconds);
    }
    if (waitSeconds == GRANTED) {
      credit.earnMessages(count, bucket.rate().burst());
    }
    return waitSeconds;
  }

  /**
   * Takes tokens, and waits for them on the caller's thread unless they can't come in time.
   *
   * @param take returns {@link #GRANTED} or the seconds to wait, and so does this method
   * @throws AbandonedException when the request's client has given up during the wait
   */
  int awaitTokens(Purpose purpose, IntSupplier take, TokenWait wait) {
    int seconds = take.getAsInt();
    return TokenQueue.isWorthWaiting(seconds, wait)
        ? tokenQueue(purpose).await(seconds, take, wait)
        : seconds;
  }

  private synchronized TokenQueue tokenQueue(Purpose purpose) {
    if (tokenQueues == null) {
      tokenQueues = new EnumMap<>(Purpose.class);
    }
    return tokenQueues.computeIfAbsent(purpose, _ -> new TokenQueue());
  }

  /** True when a push of so many messages may find too few tokens. */
  public boolean isOutOfMessages(long count) {
    var bucket = messages;
    return bucket != null && bucket.remaining() < count;
  }

  /** Undoes {@link #takeMessages}. */
  void giveBackMessages(long count) {
    var bucket = messages;
    if (bucket != null && count > 0) {
      bucket.giveBack(count);
      credit.spendMessages(count);
    }
  }

  /** A consumer may need a pop for each pushed message. */
  void earnRequests(long count) {
    var bucket = requests;
    if (bucket != null && count > 0) {
      credit.earnRequests(count, bucket.rate().burst());
    }
  }

  /** Takes a pop's token from an empty bucket, if pushes have emptied it. */
  boolean takeRequestOnCredit() {
    var bucket = requests;
    if (bucket == null || !credit.spendRequest()) {
      return false;
    }
    bucket.takeRegardless(1);
    return true;
  }

  /** Whether a scrape is within the rate that passes even at the cluster's limits. */
  synchronized boolean takeScrape() {
    if (scrapes == null) {
      scrapes = new Throttle(SCRAPES_PER_SECOND, SCRAPES_BURST, cell.clock.getAsLong());
    }
    return scrapes.tryTake(1, cell.clock.getAsLong());
  }

  /**
   * Takes a lookup's token from a second bucket of the plan's request rate, which no other request
   * can empty. Each proxy has its own, with its part of the rate.
   */
  synchronized boolean takeLookup() {
    var bucket = requests;
    if (bucket == null) {
      return true;
    }
    var rate = cell.ownPart(bucket.rate());
    if (lookups == null) {
      lookups = new LocalLimit(rate, cell.clock);
    } else if (!lookups.rate().equals(rate)) {
      lookups.change(rate);
    }
    return lookups.take(1) == GRANTED;
  }

  /** Takes a settlement's token from an empty bucket. */
  void overdrawRequest() {
    var bucket = requests;
    if (bucket != null && bucket.remaining() / OVERDRAFT_BURSTS > -bucket.rate().burst()) {
      bucket.takeRegardless(1);
    }
  }

  /** True when the next request may find no token. */
  public boolean isOutOfRequests() {
    var bucket = requests;
    return bucket != null && bucket.remaining() < 1;
  }

  long promiseBatch(long wanted) {
    var bucket = messages;
    return credit.promise(wanted, bucket == null ? wanted : bucket.offer(), cell.clock.getAsLong());
  }

  /**
   * How long until a message may be delivered. A worker's pops are paced by their request tokens;
   * those of the deliverer take none, and wait for this time instead.
   */
  public long deliveryPauseMs() {
    var bucket = messages;
    long missing = bucket == null || credit.hasMessages() ? 0 : 1 - bucket.offer();
    return missing <= 0 ? 0 : Math.ceilDiv(1_000 * missing, Math.max(1, bucket.rate().perSecond()));
  }

  void releaseBatch(long batch) {
    credit.release(batch);
  }

  /** How long the byte rate limit delays the cluster's next request. */
  public long bytesPauseMs() {
    var bucket = bytes;
    return bucket == null ? 0 : bucket.debtMs();
  }

  void bookBytes(long count) {
    var bucket = bytes;
    if (bucket != null) {
      bucket.takeRegardless(count);
    }
  }

  void giveBackBytes(long count) {
    var bucket = bytes;
    if (bucket != null) {
      bucket.giveBack(count);
    }
  }

  /** Stores the size of a large response as the estimate for the next one. */
  public void noteLargeResponse(long responseBytes) {
    largeResponseBytes = responseBytes;
  }

  long largeResponseBytes() {
    return largeResponseBytes;
  }

  /** Counts a request beyond the cluster's limits, and returns its delay in milliseconds. */
  public synchronized long excessPauseMs(long weight) {
    if (excess == null) {
      excess = new Throttle(EXCESS_PER_SECOND, EXCESS_BURST, cell.clock.getAsLong());
    }
    return Visitors.pauseMs(excess, weight, cell.clock.getAsLong());
  }

  /** The most messages that the bucket ever holds. */
  long messageBurst() {
    var bucket = messages;
    return bucket == null ? Long.MAX_VALUE : bucket.rate().burst();
  }

  /** Debits delivered messages from the message bucket. */
  public void debitDelivered(long count) {
    if (count > 0) {
      noteWork();
    }
    var bucket = messages;
    if (bucket != null) {
      bucket.takeRegardless(count);
      credit.spendMessages(count);
    }
  }

  /** Takes a slot for a parked pop; false, and nothing taken, when cluster or cell has none. */
  boolean park(long cellMax) {
    long max = limits.get(PlanLimit.MAX_PARKED_POPS);
    if (!increase(parked, max == ClusterLimits.UNLIMITED ? Integer.MAX_VALUE : max)) {
      return false;
    }
    long spare = parked.get() <= MODEST_PARKED ? cellMax / SPARE_PARKED_PARTS : 0;
    if (!increase(cell.parked, cellMax + spare)) {
      parked.decrementAndGet();
      return false;
    }
    return true;
  }

  /** True when the cluster's own cap leaves a slot for one more parked pop. */
  public boolean mayPark() {
    long max = limits.get(PlanLimit.MAX_PARKED_POPS);
    return max == ClusterLimits.UNLIMITED || parked.get() < max;
  }

  /** Counts a pop that shadow mode parks without a slot; it counts for no cap. */
  void parkOver() {
    over.incrementAndGet();
    cell.over.incrementAndGet();
  }

  /** Releases the slot of a parked pop, or the count of one that was parked without a slot. */
  void unpark(boolean own) {
    if ((own ? parked : over).getAndUpdate(count -> Math.max(0, count - 1)) == 0) {
      throw new IllegalStateException(cluster + " gives back a parked slot that it does not hold");
    }
    (own ? cell.parked : cell.over).decrementAndGet();
  }

  /** The value of the header {@code RateLimit-Policy}, or null without rate limits. */
  public String ratePolicy() {
    return policy;
  }

  /** The value of the header {@code RateLimit}, or null without rate limits. */
  public String rateLeft() {
    return header(ClusterUse::appendLeft);
  }

  /** The cluster's id in usage rows. */
  public UUID clusterUuid() {
    return uuid;
  }

  public ClusterView cluster() {
    return cluster;
  }

  /** True when the buckets are full and no pop is parked, so eviction gives no extra tokens. */
  boolean isAtRest() {
    var ofRequests = requests;
    var ofMessages = messages;
    return parked.get() + over.get() == 0
        && (ofRequests == null || ofRequests.isAtRest())
        && (ofMessages == null || ofMessages.isAtRest())
        && (lookups == null || lookups.isAtRest());
  }

  long lastUsedNs() {
    return lastUsedNs;
  }

  private static boolean increase(AtomicInteger counter, long max) {
    return counter.getAndUpdate(count -> count < max ? count + 1 : count) < max;
  }

  private synchronized void apply(ClusterLimits wanted) {
    var ofRequests = rate(wanted.get(PlanLimit.MAX_REQ_PER_SEC), wanted.get(PlanLimit.REQ_BURST));
    var ofMessages = rate(wanted.get(PlanLimit.MAX_MSGS_PER_SEC), wanted.get(PlanLimit.MSGS_BURST));
    int count = cell.proxies();
    // A share is set before its bucket and never removed, so a thread that sees the bucket finds
    // it.
    requestShare = changed(requestShare, ofRequests);
    messageShare = changed(messageShare, ofMessages);
    requests = changed(requests, SharedLimits.REQUESTS, ofRequests, count > 1);
    messages = changed(messages, SharedLimits.MESSAGES, ofMessages, count > 1);
    policy = header(ClusterUse::appendPolicy);
    long bytesPerSecond = wanted.get(PlanLimit.MAX_BYTES_PER_SEC);
    if (bytesPerSecond <= 0) {
      bytes = null;
    } else if (limits == null || bytesPerSecond != limits.get(PlanLimit.MAX_BYTES_PER_SEC)) {
      var ofBytes = new Limit.Rate(bytesPerSecond, PlanLimit.defaultBurst(bytesPerSecond));
      bytes = new LocalLimit(ofBytes, cell.clock);
    }
    limits = wanted;
    proxies = count;
  }

  private ProducerShare changed(ProducerShare share, Limit.Rate rate) {
    if (rate == null) {
      return share;
    }
    if (share == null) {
      return new ProducerShare(cell.ownPart(rate), cell.clock.getAsLong());
    }
    share.change(cell.ownPart(rate), cell.clock.getAsLong());
    return share;
  }

  /** A proxy that is alone keeps its buckets to itself, and never waits for a token. */
  private Limit changed(Limit bucket, String name, Limit.Rate rate, boolean isShared) {
    if (rate == null) {
      return null;
    }
    if (bucket == null || (bucket instanceof SharedLimit) != isShared) {
      return isShared
          ? cell.newSharedLimit(cluster.id(), name, rate)
          : new LocalLimit(rate, cell.clock);
    }
    bucket.change(rate);
    return bucket;
  }

  private static Limit.Rate rate(long perSecond, long burst) {
    if (perSecond == ClusterLimits.UNLIMITED) {
      return null;
    }
    // A plan without a burst gets two seconds of its rate.
    return new Limit.Rate(perSecond, burst == ClusterLimits.UNLIMITED ? 2 * perSecond : burst);
  }

  /** A header with an item for each bucket; null without any. */
  private String header(BiConsumer<StringBuilder, Limit> parameters) {
    var ofRequests = requests;
    var ofMessages = messages;
    if (ofRequests == null && ofMessages == null) {
      return null;
    }
    var text = new StringBuilder(64);
    if (ofRequests != null) {
      parameters.accept(text.append("\"requests\""), ofRequests);
    }
    if (ofMessages != null) {
      parameters.accept(text.append(text.isEmpty() ? "" : ", ").append("\"messages\""), ofMessages);
    }
    return text.toString();
  }

  /** The window is the time in which an empty bucket fills up. */
  private static void appendPolicy(StringBuilder text, Limit limit) {
    var rate = limit.rate();
    text.append(";q=").append(Math.max(0, rate.burst()));
    if (rate.perSecond() > 0) {
      text.append(";w=").append(Math.max(1, Math.ceilDiv(rate.burst(), rate.perSecond())));
    }
  }

  /** Appends the remaining tokens, and the seconds until the next token; 0 while one is left. */
  private static void appendLeft(StringBuilder text, Limit limit) {
    long perSecond = limit.rate().perSecond();
    long remaining = limit.remaining();
    text.append(";r=").append(Math.max(0, remaining));
    if (perSecond > 0) {
      long missing = Math.max(0, 1 - remaining);
      text.append(";t=").append(Math.ceilDiv(missing, perSecond));
    }
  }
}
