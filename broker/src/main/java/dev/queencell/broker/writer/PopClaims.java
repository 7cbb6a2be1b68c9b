package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest.Width;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopResult.Claim;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Segment;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The claims of one pop: spans of partitions, from the cursors on, without gaps, within the pop's
 * budget of messages and the answer's budget of bytes. First they are only offered, so that a pop
 * that has to wait for a read leaves them to others. Taking leases them (or, with auto-ack,
 * completes them) in memory and marks the cursors for the open commit. Used by the writer's thread,
 * for one pop.
 */
final class PopClaims {
  /** An answer is closed behind the message that passes this, or its tenant's allowance. */
  private static final long ANSWER_BYTES_MAX = 32L * 1024 * 1024;

  /** Hidden segments that are passed in memory on the way to the newest that may be seen. */
  private static final int NEWEST_LOOKS_MAX = 64;

  /** How long a partition rests at most whose newest messages are all hidden. */
  private static final long NEWEST_REST_MICROS_MAX = 1_000_000;

  /** A message that waited for longer shows that its consumers fall behind. */
  private static final long BEHIND_MICROS = 50_000;

  /** Reads that one pop may set off per pass. */
  private static final int READS_MAX = 8;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private final Deliveries delivery;
  private final PopWork pop;
  private final long nanoTime;
  private final UUID leaseId;
  private final List<Offer> offers = new ArrayList<>(1);
  private final Set<GroupCursor> reading = new LinkedHashSet<>(0);

  private final boolean patient;
  private int wanted;

  /** The wanted messages that the reads under way will bring. */
  private int coming;

  private int width;
  private int messages;
  private long bytes;

  /** What the tenant's share of the answers allows this one; 0 without room. */
  private final long allowance;

  /** The allowance, or more for segments that were read for the pop and hold their room already. */
  private long bytesMax;

  private boolean lacksRoom;

  /** A span that may be taken. */
  private record Offer(GroupCursor cursor, List<Run> runs, int count, long last) {}

  PopClaims(Deliveries delivery, PopWork pop, long nanoTime) {
    this.delivery = delivery;
    this.pop = pop;
    this.nanoTime = nanoTime;
    this.wanted = pop.request.batch();
    this.patient = pop.reads.mayGoOn();
    this.allowance = Math.min(ANSWER_BYTES_MAX, delivery.answers.allowance(pop.tenant));
    this.bytesMax = allowance;
    var chosen = pop.request.leaseId();
    this.leaseId = pop.request.autoAck() ? null : chosen == null ? delivery.commit.mint() : chosen;
  }

  /** Looks at a group's ready partitions; true when they have something for the pop. */
  boolean claimReady(Group group) {
    int before = messages;
    int partitionsMax = partitionsMax(group);
    // Every ready partition gets one look; those that become ready meanwhile stand behind.
    for (int looks = group.ready.size(); looks > 0 && wantsMore(partitionsMax); looks--) {
      if (waitsForRoom(group.ready.element())) {
        break;
      }
      var cursor = group.ready.remove();
      cursor.inReady = false;
      claim(cursor);
    }
    return messages > before;
  }

  private boolean wantsMore(int partitionsMax) {
    return wanted - coming > 0
        && (bytes == 0 || bytes < bytesMax)
        && offers.size() + (patient ? reading.size() : 0) < partitionsMax
        && reading.size() < READS_MAX;
  }

  private boolean waitsForRoom(GroupCursor cursor) {
    boolean waits =
        bytesMax == 0 && cursor.fetched.isEmpty() && !cursor.isHeld() && cursor.hasPending();
    lacksRoom |= waits;
    return waits;
  }

  private boolean isShadow() {
    return pop.request.width() == Width.SHADOW;
  }

  /** Partitions that may be claimed in all, when this group is asked. */
  private int partitionsMax(Group group) {
    var request = pop.request;
    int sent = request.partitions() <= 0 ? Integer.MAX_VALUE : request.partitions();
    if (group.conflation) {
      // A batch of one message per partition.
      int wide = request.width() == Width.SENT ? sent : request.batch();
      return Math.min(wide, Limits.CONFLATED_PARTITIONS_MAX);
    }
    if (request.width() != Width.AUTOPILOT && request.width() != Width.SHADOW) {
      return sent;
    }
    int share = Math.ceilDiv(group.ready.size(), Math.max(1, group.parked.size()));
    width = Math.clamp(share, 1, request.batch());
    return isShadow() ? sent : width;
  }

  /** Looks what this partition has for the pop. */
  void claim(GroupCursor cursor) {
    if (cursor.isHeld() || waitsForRoom(cursor)) {
      return;
    }
    if (!cursor.fetched.isEmpty()) {
      bytesMax =
          Math.max(
              bytesMax, Math.clamp(bytes + Segment.bytesOf(cursor.fetched), 1, ANSWER_BYTES_MAX));
    }
    look(cursor);
    if (cursor.fetching) {
      reading.add(cursor);
      if (patient) {
        long there = cursor.group.conflation ? 1 : Math.max(1, cursor.pending());
        coming += (int) Math.min(wanted - coming, there);
      }
    }
  }

  private void look(GroupCursor cursor) {
    var visible = Visibility.of(cursor.partition.queue.options, delivery.commit.createdAtMicros());
    if (cursor.isBehindGap()) {
      // The messages that the cursor still wanted are gone for good; its row says so from here on.
      PopTtl.complete(delivery, cursor, cursor.partition.nextOffset);
    } else if (visible.ttlMicros() > 0) {
      PopTtl.stepOver(delivery, cursor, visible);
    }
    if (cursor.fetching || !cursor.hasPending()) {
      return;
    }
    if (cursor.group.conflation) {
      claimNewest(cursor, visible);
    } else {
      claimSpan(cursor, visible);
    }
  }

  private void claimSpan(GroupCursor cursor, Visibility visible) {
    var partition = cursor.partition;
    var runs = new ArrayList<Run>(1);
    long start = cursor.nextWanted();
    long offset = start;
    boolean singly = start <= cursor.singlyUpTo && !pop.request.autoAck();
    int left = singly ? 1 : wanted - coming;

    var seen = new ArrayList<Segment>(1);

    boolean missing = false;
    boolean hidden = false;
    while (!hidden && left > 0 && bytes < bytesMax && offset < partition.nextOffset) {
      var segment = cursor.segmentAt(offset);
      if (segment == null) {
        missing = true;
        break;
      }
      seen.add(segment);
      int skip = (int) (offset - segment.base());
      if (offset == start && rests(cursor, segment, skip, visible)) {
        return;
      }
      int there = Math.min(left, segment.count() - skip);
      int count =
          visible.untilVisibleMicros(segment) > 0 ? 0 : visible.dueCount(segment, skip, there);
      hidden = count < there;
      if (count > 0) {
        count = fit(segment, skip, count);
        runs.add(Run.of(segment, skip, count));
        left -= count;

        offset += count;
      }
    }
    if (missing && (runs.isEmpty() || (patient && bytes < allowance))) {
      delivery.reader.fetch(pop, cursor, seen, offset, left, () -> delivery.fetched(cursor));
      return;
    }

    offer(new Offer(cursor, runs, (int) (offset - start), offset - 1));
  }

  /**
   * Counts messages of a segment into the answer until it is full; returns how many, at least one.
   */
  private int fit(Segment segment, int skip, int count) {
    var frames = new Frames.Reader(segment.frames());
    frames.skip(skip);
    int taken = 0;
    do {
      bytes += frames.skipOne() + PopResult.MESSAGE_OVERHEAD_BYTES;
      taken++;
    } while (taken < count && bytes < bytesMax);
    return taken;
  }

  /** Whether the partition's head is not to be seen yet; then it rests until it is. */
  private boolean rests(GroupCursor cursor, Segment head, int index, Visibility visible) {
    long delay = Math.max(visible.untilVisibleMicros(head), visible.untilDueMicros(head, index));
    if (delay > 0) {
      rest(cursor, CursorRest.Why.DELAY, delay);
    }
    return delay > 0 || gathers(cursor, head, visible);
  }

  private boolean gathers(GroupCursor cursor, Segment head, Visibility visible) {
    long gathering = visible.untilGatheredMicros(head);
    if (gathering > 0 && cursor.pending() < Deliveries.WINDOW_MESSAGES) {
      rest(cursor, CursorRest.Why.WINDOW, gathering);
      return true;
    }
    return false;
  }

  private void rest(GroupCursor cursor, CursorRest.Why why, long micros) {
    // One more: what is due within a microsecond must not be looked at within the same one.
    delivery.rest(cursor, why, nanoTime + (micros + 1) * 1_000);
  }

  /** Takes the newest message that may be seen; what is below is completed with it. */
  private void claimNewest(GroupCursor cursor, Visibility visible) {
    long start = cursor.nextWanted();
    var head = cursor.partition.cachedAt(start);
    if (head != null && gathers(cursor, head, visible)) {
      return;
    }
    long soonest = Long.MAX_VALUE;
    long end = cursor.partition.nextOffset;
    for (int looks = 0; end > start; looks++) {
      var segment = looks < NEWEST_LOOKS_MAX ? cursor.partition.cachedAt(end - 1) : null;
      boolean read = segment == null && !cursor.fetched.isEmpty();
      if (read) {
        segment = cursor.fetched.getLast();
      }
      if (segment == null || segment.base() >= end) {
        long notAfter = visible.nowMicros() - visible.delayMicros();
        delivery.reader.newest(pop, cursor, end, notAfter, () -> delivery.fetched(cursor));
        return;
      }
      long hidden = visible.untilVisibleMicros(segment);
      int from = (int) Math.max(0, start - segment.base());
      int to = (int) Math.min(segment.count(), end - segment.base());
      if (from >= to) {
        // It lies below what is wanted: all that is wanted is hidden.
        break;
      }
      int at = hidden > 0 ? -1 : visible.lastDue(segment, from, to);
      if (at >= 0 && visible.isExpired(segment, at)) {
        PopTtl.complete(delivery, cursor, segment.base() + at + 1);
        break;
      }
      if (at >= 0) {
        fit(segment, at, 1);
        offer(new Offer(cursor, List.of(Run.of(segment, at, 1)), 1, segment.base() + at));
        return;
      }
      soonest = Math.min(soonest, hidden > 0 ? hidden : visible.untilDueMicros(segment, from));
      end = read ? start : segment.base();
    }
    delivery.reader.drop(cursor);
    if (cursor.hasPending()) {
      rest(cursor, CursorRest.Why.DELAY, Math.min(soonest, NEWEST_REST_MICROS_MAX));
    }
  }

  private void offer(Offer offer) {
    offers.add(offer);
    messages += offer.count();
    wanted -= offer.count();
  }

  /** Serves the pop with the offers. False when there are none, or the pop waits for its reads. */
  boolean serve() {
    if (!reading.isEmpty()) {
      pop.reads.addRound(reading);
    }
    if (offers.isEmpty() || (patient && !reading.isEmpty())) {
      offers.reversed().forEach(offer -> offer.cursor().lineUp(true));
      if (!pop.untake()) {
        delivery.pops.leave(pop);
      } else if (lacksRoom && reading.isEmpty()) {
        // What it has read in vain may be what takes the room.
        pop.reads.end(delivery.reader);
        delivery.rooms.add(pop);
      }
      return false;
    }
    delivery.pops.leave(pop);
    var claims = new ArrayList<Claim>(offers.size());
    for (var offer : offers) {
      claims.add(take(offer.cursor(), offer.runs(), offer.count(), offer.last()));
    }
    var result = new PopResult(leaseId, claims, pop.policy, isShadow() ? 0 : width, bytes);
    if (result.sharedBytes() > 0) {
      var share = delivery.answers.open(pop.tenant);
      share.resize(result.sharedBytes());
      pop.holds(share);
    }
    pop.serve(result, messages);
    if (width > 0) {
      (isShadow() ? delivery.counters.autopilotShadow : delivery.counters.autopilotOn).chose(width);
    }
    delivery.counters.popMessages.add(messages);
    delivery.commit.answer(pop);
    return true;
  }

  private Claim take(GroupCursor cursor, List<Run> runs, int count, long last) {
    var partition = cursor.partition;
    if (!cursor.fetched.isEmpty()) {
      delivery.reader.drop(cursor);
    }
    boolean durable = true;
    long start = cursor.nextWanted();
    int attempt = 1;
    if (pop.request.autoAck()) {
      cursor.pass(last);
      cursor.attemptBase = start;
    } else {
      if (cursor.attemptBase == start) {
        attempt = Math.max(1, cursor.attempts + 1);
      } else {
        // What retention took away meanwhile accuses nobody behind it.
        cursor.unanswered = 0;
      }
      cursor.attempts = attempt;
      cursor.attemptBase = start;
      cursor.lease = new Lease(leaseId, last, nanoTime + leaseSeconds(cursor) * NANOS_PER_SECOND);
      cursor.lease.popNanos = pop.cameNanos;
      cursor.lease.holder = pop.request.caller();
      cursor.lease.index(runs);
      durable = !cursor.partition.queue.options.relaxesLeases();
      cursor.lease.unwritten = !durable;
      delivery.leases.watch(cursor);
      if (attempt > 1) {
        delivery.counters.redeliveries.add(count);
      }
    }
    var head = runs.getFirst();
    long delay = Visibility.delayMicros(cursor.partition.queue.options);
    long due = Visibility.dueMicros(head.createdAtMicros(), head.frames(), head.skip(), delay);
    long lagMicros = delivery.commit.createdAtMicros() - due;
    delivery.history.popped(cursor.partition.queue, count, lagMicros);
    cursor.group.behind = lagMicros > BEHIND_MICROS;
    cursor.group.polls.served(nanoTime);
    delivery.commit.serves(cursor.group);
    if (durable) {
      delivery.commit.dirty(cursor);
    }

    // Auto-acknowledged, it may have more; leased, this does nothing.
    delivery.ready(cursor);
    var queue = partition.queue.key.name();
    return new Claim(queue, partition.name, partition.uuid(), attempt, count, runs);
  }

  private long leaseSeconds(GroupCursor cursor) {
    int wished = pop.request.leaseSeconds();
    int own = cursor.partition.queue.options.leaseTime();
    return Math.clamp(wished > 0 ? wished : own, 1, Limits.LEASE_SECONDS_MAX);
  }
}
