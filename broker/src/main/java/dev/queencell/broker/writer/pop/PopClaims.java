package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest.Width;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopResult.Claim;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Pressure;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.Timeline;
import dev.queencell.broker.writer.jobs.MessageCursor;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.ReadBatch;
import dev.queencell.broker.writer.targets.TargetGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Collects the messages for one pop from several partitions, within the pop's batch size and the
 * response's byte limit. Messages are only offered at first, so that a pop that has to wait for a
 * database read leaves them to other pops. Taking an offer leases its messages (or, with auto-ack,
 * completes them) in the current commit. Used by the writer thread.
 */
public final class PopClaims {
  /** A response ends with the message that exceeds this, or its tenant's allowance. */
  private static final long RESPONSE_BYTES_MAX = 32L * 1024 * 1024;

  /** The cold reads that one pop may start in one pass, beside one batch of short ones. */
  private static final int READS_MAX = 8;

  private final Offers source;
  private final long nowMicros;
  private final Timeline timeline;
  public final PopCommand pop;
  public final long nanoTime;
  public final UUID leaseId;

  /** The messages that the offers so far would open. */
  public int opening;

  /** The open messages that they would lease again. */
  public int redelivering;

  final List<Offer> offers = new ArrayList<>(1);

  /** The cursors for which this try has started a read. */
  private final Set<GroupCursor> reading = new LinkedHashSet<>(0);

  /** The pop may still wait for reads; otherwise it takes what is in memory. */
  private final boolean mayWaitForReads;

  /** The messages that the pop's batch lacks after the offers so far. */
  private int wanted;

  /** The reads started here that can't be combined with those of other partitions. */
  private int longReads;

  /** The wanted messages that the reads under way will bring. */
  public int coming;

  /** The partitions that autopilot has chosen; 0 without autopilot. */
  int width;

  private final Map<Group, Integer> widths = new HashMap<>(0);

  public int messages;

  private long bytes;

  /** The bytes that the tenant's heap budget allows this response; 0 when it is used up. */
  private final long allowance;

  /** The allowance, or more for segments that were read for the pop and are charged already. */
  private long bytesMax;

  /** How much of its memory for responses the pop's tenant has used. */
  private final Pressure pressure;

  private boolean lacksCapacity;

  /** No further partition is claimed in this round. */
  public boolean closed;

  /** Messages of one partition that the pop may take, and that are not leased yet. */
  public interface Offer {
    GroupCursor cursor();

    int count();

    /** Leases the messages, or with auto-ack completes them, in the open commit. */
    List<Run> take();
  }

  PopClaims(
      Offers source,
      PopCommand pop,
      UUID leaseId,
      TenantShares responses,
      OpenCommit commit,
      long nanoTime) {
    this.source = source;
    this.pop = pop;
    this.leaseId = leaseId;
    this.nowMicros = commit.nowMicros();
    this.timeline = commit.timeline();
    this.nanoTime = nanoTime;
    this.pressure = responses.pressure(pop.tenant);
    int batch = pressure == Pressure.OVERDRAWN ? 1 : pop.request.batch();
    this.wanted =
        pop.request.terms().isForTarget()
            ? Math.min(batch, TargetGroup.slots(pop.group.queue, nowMicros))
            : batch;
    this.mayWaitForReads = pop.reads.mayGoOn();
    this.allowance = Math.min(RESPONSE_BYTES_MAX, responses.popAllowance(pop.tenant));
    this.bytesMax = this.allowance;
  }

  /** Collects offers from a group's ready partitions; true when they added messages. */
  boolean claimReady(Group group) {
    int before = messages;
    int partitionsMax = partitionsMax(group);
    // Each ready partition is tried once; one that becomes ready meanwhile waits its turn.
    for (int tries = group.rotation.size(); tries > 0 && wantsMore(partitionsMax); tries--) {
      if (waitsForCapacity(group.rotation.first())) {
        break;
      }
      claim(group.rotation.take());
    }
    return messages > before;
  }

  private boolean wantsMore(int partitionsMax) {
    return !closed
        && wanted - coming > 0
        && (bytes == 0 || bytes < bytesMax)
        && offers.size() + (mayWaitForReads ? reading.size() : 0) < partitionsMax
        && longReads < READS_MAX
        && reading.size() < (mayWaitForReads ? ReadBatch.READS_MAX : READS_MAX);
  }

  private boolean waitsForCapacity(GroupCursor cursor) {
    boolean waits = bytesMax == 0 && cursor.fetched().isEmpty() && cursor.isReady();
    lacksCapacity |= waits;
    return waits;
  }

  /** Whether autopilot's width is only counted, and the pop keeps the width that it has sent. */
  boolean isShadow() {
    return pop.request.width() == Width.SHADOW;
  }

  /** The partitions that the pop may claim in all, when it reads this group. */
  private int partitionsMax(Group group) {
    var request = pop.request;
    int sent = request.partitions() <= 0 ? Integer.MAX_VALUE : request.partitions();
    if (group.conflation()) {
      // A batch of one message per partition.
      int wide = request.width() == Width.SENT ? sent : request.batch();
      return Math.min(wide, Limits.CONFLATED_PARTITIONS_MAX);
    }
    if (request.width() != Width.AUTOPILOT && request.width() != Width.SHADOW) {
      return sent;
    }
    // The line may be only a small part of the partitions that need a turn.
    int share =
        group.rotation.hasMore()
            ? request.batch()
            : Math.ceilDiv(group.rotation.size(), Math.max(1, GroupPops.of(group).parked.size()));
    // An earlier round may have taken partitions without due messages out of the ready list.
    width = Math.clamp(Math.max(share, pop.reads.width(group)), 1, request.batch());
    widths.put(group, width);
    return isShadow() ? sent : width;
  }

  /** Asks one partition for an offer, and notes a read that this starts. */
  void claim(GroupCursor cursor) {
    if (closed || cursor.isHeld() || waitsForCapacity(cursor)) {
      return;
    }
    if (!cursor.fetched().isEmpty()) {
      long ceiling = Math.min(RESPONSE_BYTES_MAX, pressure.popBytesMax());
      bytesMax =
          Math.max(bytesMax, Math.clamp(bytes + Segment.bytesOf(cursor.fetched()), 1, ceiling));
    }
    source.collect(cursor, this);
    if (cursor.fetching()) {
      reading.add(cursor);
      boolean loadsRows =
          cursor instanceof MessageCursor messages
              && messages.offloaded().redeliveryCount() + messages.offloaded().dueDeferredCount()
                  > 0;
      longReads +=
          !loadsRows
                  && !cursor.group.conflation()
                  && ColdReader.isShort(cursor.partition, cursor.pending())
              ? 0
              : 1;
      if (mayWaitForReads) {
        long there = Math.max(1, cursor.deliverableAfterRead());
        coming += (int) Math.min(wanted - coming, there);
      }
    }
  }

  /** The visibility at the time when the pop began its reads. */
  Visibility visibilityBeforeReads(GroupCursor cursor) {
    return Visibility.of(cursor.options(), timeline, pop.reads.sinceMicros(nowMicros));
  }

  public void skipExpired(GroupCursor cursor) {
    source.skipExpired(cursor, this);
  }

  public Visibility visibility(GroupCursor cursor) {
    return Visibility.of(cursor.options(), timeline, nowMicros);
  }

  /** The messages that the pop still wants, beside those that its reads will bring. */
  public int wanted() {
    return wanted - coming;
  }

  /** Whether other partitions have offered messages, or are being read for the pop. */
  public boolean hasOthers() {
    return messages + coming > 0;
  }

  /** Whether the response takes one more message. */
  public boolean hasCapacity() {
    return bytes < bytesMax;
  }

  /** Whether the pop waits for a cold read instead of taking fewer messages. */
  public boolean waitsForReads() {
    return mayWaitForReads && bytes < allowance;
  }

  public void count(int frameBytes) {
    bytes += frameBytes + PopResult.MESSAGE_OVERHEAD_BYTES;
  }

  /** Adds a segment's messages to the response until it is full; returns how many, at least 1. */
  public int fit(Segment segment, int skip, int count) {
    var frames = new Frames.Reader(segment.frames());
    frames.skip(skip);
    int taken = 0;
    do {
      count(frames.skipOne());
      taken++;
    } while (taken < count && bytes < bytesMax);
    return taken;
  }

  public void offer(Offer offer) {
    offers.add(offer);
    messages += offer.count();
    wanted -= offer.count();
  }

  /**
   * Ends the collecting. False when there is no offer, or the pop waits for its reads or for
   * memory; the cursors are then ready for others.
   */
  boolean settle() {
    if (!reading.isEmpty()) {
      pop.reads.addRound(reading, widths, nowMicros);
    }
    pop.metLargeMessage = pressure == Pressure.OVERDRAWN && bytes > pressure.popBytesMax();
    lacksCapacity |= pop.metLargeMessage;
    if (offers.isEmpty() || pop.metLargeMessage || (mayWaitForReads && !reading.isEmpty())) {
      offers.reversed().forEach(offer -> offer.cursor().group.rotation.putFirst(offer.cursor()));
      return false;
    }
    return true;
  }

  /** Whether only its tenant's budget for responses keeps messages from the pop. */
  boolean awaitsCapacity() {
    return lacksCapacity && reading.isEmpty();
  }

  boolean isFull() {
    return wanted <= 0 || !hasCapacity();
  }

  PopResult result(List<Claim> taken) {
    return new PopResult(leaseId, taken, pop.policy, isShadow() ? 0 : width, bytes);
  }

  public static Claim claimOf(GroupCursor cursor, List<Run> runs) {
    var partition = cursor.partition;
    var queue = partition.queue;
    var options = queue.options();
    return new Claim(
        queue.key.name(),
        partition.name,
        partition.uuid(),
        options.leasesSpans() ? null : options.delivery(),
        runs);
  }

  public long leaseSeconds(GroupCursor cursor) {
    int exact = pop.request.terms().leaseSeconds();
    if (exact != MessageLimits.QUEUE_LEASE) {
      return Math.min(exact, Limits.LEASE_SECONDS_MAX);
    }
    int wished = pop.request.leaseSeconds();
    int own = cursor.options().leaseTime();
    return Math.clamp(wished > 0 ? wished : own, 1, Limits.LEASE_SECONDS_MAX);
  }
}
