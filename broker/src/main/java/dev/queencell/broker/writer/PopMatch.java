package dev.queencell.broker.writer;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Brings ready partitions and waiting consumers together, once per pass: whoever waits longest gets
 * the partitions that have been ready longest. Nothing polls; a push, an acknowledgement, an
 * expired lease or a finished read makes a partition ready, a pop makes a consumer wait, and the
 * pass that follows matches them. Used by the writer's thread.
 */
public final class PopMatch {
  /** So many messages need not wait for the end of a window. */
  static final int WINDOW_MESSAGES = 100;

  /** Reads that one pop may set off per pass. */
  private static final int COLD_READS_PER_POP = 8;

  /** A pop whose time is over while it waits for reads is served with what there is, or ends. */
  private static final long LAST_CALL_NANOS = 2_000_000;

  final OpenCommit commit;
  final Alarms alarms;
  final ColdReader reader;
  final QueueDirectory directory;
  final QueueMinutes history;
  final EngineCounters counters;

  private final long pollHoldNanos;
  private final Leases leases;
  private final Set<Group> touched = new LinkedHashSet<>();

  private final PopDiscovery discovery;
  private final PopReads reads = new PopReads();

  PopMatch(
      OpenCommit commit,
      Alarms alarms,
      ColdReader reader,
      QueueDirectory directory,
      QueueMinutes history,
      EngineCounters counters,
      int pollHoldMs) {
    this.pollHoldNanos = pollHoldMs * 1_000_000L;
    this.commit = commit;
    this.alarms = alarms;
    this.reader = reader;
    this.directory = directory;
    this.history = history;
    this.counters = counters;
    this.leases = new Leases(this);
    this.discovery = new PopDiscovery(this);
  }

  public PopDiscovery discovery() {
    return discovery;
  }

  public Leases leases() {
    return leases;
  }

  PopReads reads() {
    return reads;
  }

  /** A pop has come: it waits from here on, if only until the end of this pass. */
  void arrive(PopWork pop) {
    if (pop.request.leaseId() != null) {
      askedAgain(pop);
    }
    if (pop.isOver()) {
      return;
    }
    var request = pop.request;
    if (request.queue() == null) {
      discovery.arrive(pop, request.waitMs() > 0 ? alarm(pop) : null);
    } else {
      var queue = directory.popped(pop.tenant, request.queue());
      var group = directory.group(queue, request.group());
      // A policy is declared by registering, on one partition too.
      if (request.partition() == null || request.conflation()) {
        GroupStart.register(this, group, request);
      } else {
        GroupStart.seedPinned(this, group, request);
      }
      pop.asks(group);
      pop.group = group;
      group.park(pop);
      group.lastPopMicros = commit.createdAtMicros();
      touched.add(group);
      if (request.waitMs() > 0) {
        pop.alarm = alarm(pop);
      }
    }
    counters.parked.increment();
  }

  private Alarms.Alarm alarm(PopWork pop) {
    // Not in this pass: a pop whose time ran out in the inbox still gets the messages that are
    // there.
    long now = System.nanoTime();
    return alarms.at(now + Math.max(1, pop.deadlineNanos - now), () -> timedOut(pop));
  }

  private void timedOut(PopWork pop) {
    if (!pop.isOver() && reads.lastCall(pop)) {
      lastCall(pop);
      return;
    }
    leave(pop);
    if (pop.endEmpty()) {
      countEmpty(pop);
    }
  }

  private void lastCall(PopWork pop) {
    var end = alarms.at(System.nanoTime() + LAST_CALL_NANOS, () -> timedOut(pop));
    if (pop.group == null) {
      discovery.rearm(pop, end);
    } else {
      pop.alarm = end;
      lookAgain(pop);
    }
  }

  private void lookAgain(PopWork pop) {
    if (pop.request.partition() != null) {
      pop.group.lookAt(pop.request.partition());
    }
    touch(pop.group);
  }

  /** A pop waits no more. */
  public void leave(PopWork pop) {
    reads.end(pop);
    if (pop.group == null) {
      if (discovery.leave(pop)) {
        counters.parked.decrement();
      }
      return;
    }
    if (pop.group.unpark(pop)) {
      pop.group.lastPopMicros = commit.createdAtMicros();
      counters.parked.decrement();
    }
    if (pop.alarm != null) {
      pop.alarm.cancel();
    }
  }

  /** New messages: every group that reads the partition has something to deliver. */
  void appended(Partition partition) {
    for (var group : partition.queue.groups.values()) {
      var cursor = partition.cursor(group);
      if (cursor == null && (group.subscribes() || group.pinned.containsKey(partition.name))) {
        cursor = GroupStart.placeNew(this, group, partition);
      }
      if (cursor != null) {
        if (cursor.rest != null
            && cursor.rest.why() == CursorRest.Why.WINDOW
            && cursor.pending() >= WINDOW_MESSAGES) {
          endRest(cursor);
        }
        ready(cursor);
      }
    }
    discovery.look(partition.queue);
  }

  void queueAppeared(Queue queue) {
    discovery.look(queue);
  }

  /** Lets a partition take its turn in its group, if there is anything to deliver. */
  public void ready(GroupCursor cursor) {
    if (cursor.isHeld() || !(cursor.hasPending() || cursor.isBehindGap())) {
      return;
    }
    if (!cursor.inReady) {
      cursor.inReady = true;
      cursor.group.ready.addLast(cursor);
    }
    touch(cursor);
  }

  private void touch(GroupCursor cursor) {
    cursor.group.lookAt(cursor.partition.name);
    touch(cursor.group);
  }

  /** Has those served who wait for a group's ready partitions. */
  void touch(Group group) {
    touched.add(group);
    discovery.look(group);
  }

  /** Has nobody look at a partition until an instant. */
  void rest(GroupCursor cursor, CursorRest.Why why, long untilNanos) {
    endRest(cursor);
    var alarm =
        alarms.at(
            untilNanos,
            () -> {
              cursor.rest = null;
              ready(cursor);
            });
    cursor.rest = new CursorRest(why, alarm);
  }

  /** Has a partition looked at again, whatever it rested for; the caller makes it ready. */
  public void endRest(GroupCursor cursor) {
    if (cursor.rest != null) {
      cursor.rest.alarm().cancel();
      cursor.rest = null;
    }
  }

  /** Places a cursor anew; its lease and its rest end. */
  public void move(GroupCursor cursor, long committed) {
    if (cursor.lease != null) {
      leases.release(cursor);
    }
    endRest(cursor);
    cursor.moveTo(committed);
    commit.dirty(cursor);
    ready(cursor);
  }

  /** Has a partition rest whose delivery has failed, if its queue asks for that. */
  void restAfterFailure(GroupCursor cursor) {
    long millis = cursor.partition.queue.options.retryDelayInForceMs();
    if (millis > 0) {
      rest(cursor, CursorRest.Why.RETRY, System.nanoTime() + millis * 1_000_000);
    }
  }

  /**
   * A read has brought a partition's next segments: it is served before they leave the cache again.
   */
  void fetched(GroupCursor cursor) {
    cursor.fetching = false;
    cursor.group.fetching--;
    if (!cursor.group.hasWaiting() && !discovery.isWaiting(cursor.group.queue.key.tenant())) {
      // Whoever wanted it has left; it may be in the cache.
      cursor.fetched = List.of();
    }
    if (!cursor.isHeld() && cursor.hasPending() && !cursor.inReady) {
      cursor.inReady = true;
      cursor.group.ready.addFirst(cursor);
    }
    touch(cursor);
  }

  /** The cursors of a group have been placed: it is served from here on. */
  void seeded(Group group) {
    for (var partition : group.queue.partitions.values()) {
      var cursor = partition.cursor(group);
      if (cursor != null) {
        ready(cursor);
      }
    }
    group.lookAtAllPinned();
    touch(group);
  }

  /** Serves all that can be served. */
  void match(long nanoTime) {
    if (!touched.isEmpty()) {
      var groups = new ArrayList<>(touched);
      touched.clear();
      for (var group : groups) {
        if (group.hasWaiting()) {
          matchPinned(group, nanoTime);
          matchParked(group, nanoTime);
        }
      }
    }
    discovery.match(nanoTime);
  }

  private void matchPinned(Group group, long nanoTime) {
    for (var name : group.takePinnedDue()) {
      var partition = group.queue.partitions.get(name);
      var cursor = partition == null ? null : partition.cursor(group);
      for (var pop : new ArrayList<>(group.pinned.get(name))) {
        if (cursor != null && pop.take()) {
          var claims = new PopClaims(this, pop, nanoTime);
          claims.claim(cursor);
          claims.looked();
          finish(pop, claims);
        }
        endIfImpatient(pop, cursor != null && (cursor.fetching || group.seeding));
      }
    }
  }

  private void matchParked(Group group, long nanoTime) {
    boolean held = false;
    for (int looks = group.parked.size(); looks > 0 && !held && !group.ready.isEmpty(); looks--) {
      var pop = group.parked.getFirst();
      held = group.fill.holds(alarms, this::touch, group, pop, nanoTime);
      if (!held) {
        serveParked(group, pop, nanoTime);
      }
    }
    for (var pop : new ArrayList<>(group.impatient)) {
      if (held && !group.ready.isEmpty()) {
        serveParked(group, pop, nanoTime);
      }
      boolean foundNothing = !pop.isOver() && group.fetching == 0;
      if (foundNothing && group.polls.holds(nanoTime, pollHoldNanos) && pop.hold()) {
        group.impatient.remove(pop);
        pop.alarm = alarms.at(nanoTime + pollHoldNanos, () -> timedOut(pop));
      } else {
        endIfImpatient(pop, group.fetching > 0);
      }
    }
  }

  private void serveParked(Group group, PopWork pop, long nanoTime) {
    if (reads.isReading(pop)) {
      moveBack(group, pop);
      return;
    }
    if (!pop.take()) {
      leave(pop);
      return;
    }
    var claims = new PopClaims(this, pop, nanoTime);
    claimReady(group, claims);
    claims.looked();
    if (claims.waits()) {
      claims.leave();
    }
    finish(pop, claims);
    if (claims.isEmpty()) {
      moveBack(group, pop);
    }
  }

  /** Its partitions are being read; those behind it may find others. */
  private static void moveBack(Group group, PopWork pop) {
    if (group.parked.remove(pop)) {
      group.parked.add(pop);
    }
  }

  static void claimReady(Group group, PopClaims claims) {
    int partitionsMax = claims.partitionsMax(group, group.ready.size(), group.parked.size());
    // Every ready partition gets one look; those that become ready meanwhile stand behind.
    for (int looks = group.ready.size();
        looks > 0
            && claims.wantsMore()
            && claims.partitions() < partitionsMax
            && claims.reads() < COLD_READS_PER_POP;
        looks--) {
      var cursor = group.ready.remove();
      cursor.inReady = false;
      claims.claim(cursor);
    }
  }

  void finish(PopWork pop, PopClaims claims) {
    if (claims.isEmpty()) {
      if (!pop.untake()) {
        leave(pop);
      }
      return;
    }
    leave(pop);
    claims.take();
    pop.serve(claims.result());
    claims.countWidth();
    leases.granted(claims);
    counters.popMessages.add(claims.messages());
    commit.answer(pop);
  }

  /**
   * A pop that does not wait is answered in the pass it came in, unless a read is under way for it.
   */
  void endIfImpatient(PopWork pop, boolean readUnderWay) {
    if (pop.request.waitMs() > 0 || readUnderWay || pop.isOver()) {
      return;
    }
    leave(pop);
    if (pop.take()) {
      pop.serve(pop.nothing());
      countEmpty(pop);
      commit.answer(pop);
    }
  }

  private void countEmpty(PopWork pop) {
    counters.popEmpty.increment();
    if (pop.group != null && !pop.group.queue.awaited) {
      history.poppedEmpty(pop.group.queue);
    }
  }

  /** Takes back what was leased to a pop but never reached its consumer. */
  public void giveBack(PopWork pop, UUID leaseId) {
    for (var cursor : leases.held(pop.tenant, leaseId)) {
      if (cursor.lease.popNanos == pop.cameNanos || cursor.lease.popNanos == 0) {
        giveBack(cursor);
      }
    }
  }

  /** Whoever asks by the same lease id again has not got what it covers. */
  private void askedAgain(PopWork pop) {
    for (var cursor : leases.held(pop.tenant, pop.request.leaseId())) {
      if (cursor.group.name.equals(pop.request.group())) {
        giveBack(cursor);
      }
    }
  }

  private void giveBack(GroupCursor cursor) {
    leases.release(cursor);
    // The consumer never saw it, so that this was no attempt.
    cursor.attempts = Math.max(0, cursor.attempts - 1);
    commit.dirty(cursor);
    ready(cursor);
  }

  /** Answers everybody who waits; for the end of a term in order. */
  void endAllParked() {
    for (var pop : allParked()) {
      leave(pop);
      pop.endEmpty();
    }
  }

  /** Everybody who waits for messages. */
  List<PopWork> allParked() {
    var all = new ArrayList<>(discovery.all());
    directory.queues().forEach(queue -> all.addAll(queue.waiting()));
    directory.awaited.all().forEach(queue -> all.addAll(queue.waiting()));
    return all;
  }
}
