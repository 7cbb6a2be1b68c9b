package dev.queencell.broker.writer.delivery;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopResult.Claim;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.ReadBatch;
import dev.queencell.broker.writer.queue.Rotation;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Collects the messages for one try of a pop, within its batch size and its response's byte limit.
 * While the basket {@link #wantsMore}, {@code PopClaims} passes it to one ready cursor after
 * another. The cursor's {@link Leasing} adds an {@link Offer}, or starts a database read.
 *
 * <p>Nothing is leased while the basket fills. So a pop that finds 10 of its 100 messages in memory
 * can leave those to other pops, wait for its reads, and try again with a new basket.
 */
public final class Basket {
  private static final int READS_MAX = 8; // Per try, of the reads that need a query of their own.

  public final Pop pop;
  public final PopRequest request;
  public final long nanoTime;

  public final UUID leaseId; // Null for a pop with auto-ack.

  public final List<Offer> offers = new ArrayList<>(1);

  /** The cursors for which this try has started a read. */
  public final Set<GroupCursor> reading = new LinkedHashSet<>(0);

  /** The pop has time and tries left to wait for reads; otherwise it takes what is in memory. */
  public final boolean mayWaitForReads;

  private final long nowMicros;
  private final Timeline timeline;

  /** The bytes that the tenant's heap budget allows this response; 0 when it is used up. */
  private final long allowance;

  /** The response's byte limit: the allowance, or more after {@code allowFetched}. */
  private long bytesMax;

  private long bytes; // Of the offers so far, as is the number of messages.
  private int messages;

  private int wanted; // The messages that the pop's batch still lacks.

  private int coming; // How many of those the reads under way will bring.

  /** The reads too large to share a query with other partitions, as <em>short</em> ones do. */
  private int longReads;

  // The messages that the offers so far would lease for the first time, and those leased again.
  private int opening;
  private int redelivering;

  private boolean isClosed;

  public interface Pop {
    PopRequest request();

    /** Distinguishes pops that name the same lease. */
    long number();

    boolean isOver(); // The pop has ended, so what is read for it can be dropped.

    Rotation.Reads reads(); // The reads of all its tries so far.

    /** Notes that the pop was denied messages because too many are open in memory. */
    void markLimited();
  }

  /** Messages of one partition that the pop may take, and that are not leased yet. */
  public interface Offer {
    GroupCursor cursor();

    int count();

    /** Leases the messages, or with auto-ack completes them, in the open commit. */
    List<Run> take();
  }

  public Basket(
      Pop pop, UUID leaseId, int wanted, long allowance, OpenCommit commit, long nanoTime) {
    this.pop = pop;
    this.request = pop.request();
    this.leaseId = leaseId;
    this.wanted = wanted;
    this.allowance = allowance;
    this.bytesMax = allowance;
    this.nowMicros = commit.nowMicros();
    this.timeline = commit.timeline();
    this.nanoTime = nanoTime;
    this.mayWaitForReads = pop.reads().mayWaitForMore();
  }

  public Visibility visibility(GroupCursor cursor) {
    return Visibility.of(cursor.options(), timeline, nowMicros);
  }

  /** Which of a cursor's messages were due or expired when the pop began its reads. */
  Visibility visibilityBeforeReads(GroupCursor cursor) {
    return Visibility.of(cursor.options(), timeline, pop.reads().sinceMicros(nowMicros));
  }

  /** The messages that the pop still wants, beside those that its reads will bring. */
  public int wanted() {
    return wanted - coming;
  }

  /** Whether other partitions have offered messages, or are being read for the pop. */
  public boolean hasOthers() {
    return messages + coming > 0;
  }

  public boolean hasCapacity() {
    return bytes < bytesMax;
  }

  /** Whether the pop waits for a cold read instead of taking fewer messages. */
  public boolean waitsForReads() {
    return mayWaitForReads && bytes < allowance;
  }

  public void countBytes(int frameBytes) {
    bytes += frameBytes + PopResult.MESSAGE_OVERHEAD_BYTES;
  }

  /** Counts messages from a segment's index {@code skip} on; returns how many fit, at least 1. */
  public int countFitting(Segment segment, int skip, int count) {
    var frames = new Frames.Reader(segment.frames());
    frames.skip(skip);
    int taken = 0;
    do {
      countBytes(frames.skipOne());
      taken++;
    } while (taken < count && bytes < bytesMax);
    return taken;
  }

  public void offer(Offer offer) {
    offers.add(offer);
    messages += offer.count();
    wanted -= offer.count();
  }

  public boolean isFull() {
    return wanted <= 0 || !hasCapacity();
  }

  /** One partition's part of the response. */
  public static Claim claimOf(GroupCursor cursor, List<Run> runs) {
    var partition = cursor.partition;
    var options = cursor.options();
    var delivery = options.delivery();
    boolean allowsPrefetch = delivery != SPAN && !options.limitsDeliveries();
    return new Claim(
        partition.queue.key.name(),
        partition.name,
        partition.uuid(),
        delivery,
        allowsPrefetch,
        runs);
  }

  public long leaseSeconds(GroupCursor cursor) {
    int exactSeconds = request.limits().leaseSeconds();
    if (exactSeconds != MessageLimits.QUEUE_LEASE) {
      return Math.min(exactSeconds, Limits.LEASE_SECONDS_MAX);
    }
    int wished = request.lease().seconds();
    int ofQueue = cursor.options().leaseTime();
    return Math.clamp(wished > 0 ? wished : ofQueue, 1, Limits.LEASE_SECONDS_MAX);
  }

  public boolean wantsMore(int partitionsMax) {
    return !isClosed
        && wanted - coming > 0
        && (bytes == 0 || bytes < bytesMax) // An empty basket goes on even without allowance.
        && offers.size() + (mayWaitForReads ? reading.size() : 0) < partitionsMax
        && longReads < READS_MAX
        && reading.size() < (mayWaitForReads ? ReadBatch.READS_MAX : READS_MAX);
  }

  /**
   * Notes that a cursor is being read for the pop, which may bring up to {@code messagesMax}. Pass
   * {@code mayBeShort} if the read needs only the next segments, and no rows of open messages.
   */
  public void awaitRead(GroupCursor cursor, long messagesMax, boolean mayBeShort) {
    reading.add(cursor);
    boolean readsForward = mayBeShort && !cursor.group.conflates();
    longReads += readsForward && ColdReader.isShort(cursor.partition, cursor.pending()) ? 0 : 1;
    if (mayWaitForReads) {
      coming += (int) Math.min(wanted(), Math.max(1, messagesMax));
    }
  }

  /** Raises the byte limit for segments read for this pop, whose heap is charged already. */
  public void allowFetched(long fetchedBytes, long ceiling) {
    bytesMax = Math.max(bytesMax, Math.clamp(bytes + fetchedBytes, 1, ceiling));
  }

  public boolean hasNoAllowance() {
    return bytesMax == 0;
  }

  public void close() {
    isClosed = true;
  }

  /** Closes it, and leaves a partition at the front of the ready list, for the next pop. */
  public void closeBefore(GroupCursor cursor) {
    cursor.group.rotation.putFirst(cursor);
    close();
  }

  public boolean isClosed() {
    return isClosed;
  }

  /** Counts a message that will be leased, so that the next offers can't open too many. */
  public void countLease(boolean isNew) {
    opening += isNew ? 1 : 0;
    redelivering += isNew ? 0 : 1;
  }

  public int opening() {
    return opening;
  }

  public int redelivering() {
    return redelivering;
  }

  public int coming() {
    return coming;
  }

  public int messages() {
    return messages;
  }

  public long bytes() {
    return bytes;
  }
}
