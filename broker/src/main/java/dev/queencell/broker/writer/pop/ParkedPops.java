package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Parks pop requests until messages are available, and ends those that get none: a long poll at its
 * timeout, a short poll once no read may bring any. Served pops too go through {@link #leave}.
 *
 * <p>A pop whose tenant has used up its memory for responses leases nothing until its clients have
 * read some responses; a periodic check then marks it. A long poll ends empty at its timeout; any
 * other pop is refused after a while, since its queue is not empty.
 */
public final class ParkedPops {
  /** The grace in which a timed-out pop takes what is there, after waiting for reads or a batch. */
  private static final long LAST_CALL_NANOS = 2_000_000;

  /** How long a short poll may search for a due message; less than the proxy's deadline. */
  private static final long SEARCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

  private static final long CAPACITY_CHECK_NANOS = 5_000_000;
  private static final long CAPACITY_WAIT_NANOS_MAX = 10_000_000_000L;

  private final WriterClock clock;
  private final OpenCommit commit;
  private final ColdReader reader;
  private final QueueDirectory directory;
  private final DiscoveryPops discovery;
  private final TenantShares responses; // The heap for responses, divided among tenants.
  private final QueueMinutes history; // Each queue's counts by minute, for charts.
  private final EngineCounters counters;
  private final Map<UUID, Set<PopCommand>> withoutCapacity = new HashMap<>(); // By tenant.
  private boolean checkScheduled;

  /** The number of pops that lacked response memory at the last check; for any thread. */
  private volatile int countWithoutCapacity;

  public ParkedPops(
      WriterClock clock,
      OpenCommit commit,
      ColdReader reader,
      QueueDirectory directory,
      DiscoveryPops discovery,
      TenantShares responses,
      QueueMinutes history,
      EngineCounters counters) {
    this.clock = clock;
    this.commit = commit;
    this.reader = reader;
    this.directory = directory;
    this.discovery = discovery;
    this.responses = responses;
    this.history = history;
    this.counters = counters;
  }

  /** Parks a pop; the group is null for a discovery pop. A short poll stays for this pass. */
  void park(PopCommand pop, Group group) {
    if (group == null) {
      discovery.arrive(pop);
    } else {
      pop.noteFlagsOf(group);
      pop.group = group;
      GroupPops.of(group).park(pop);
      group.notePop();
    }
    if (pop.isLongPoll) {
      // Times out after this pass, so that a pop which expired in the inbox still gets messages.
      long now = clock.nanoTime();
      endAt(pop, now + Math.max(1, pop.deadlineNanos - now));
    }
    counters.parked.increment();
  }

  void endAt(PopCommand pop, long nanoTime) {
    Wakeups.cancel(pop.wakeup);
    pop.wakeup = clock.at(nanoTime, () -> timedOut(pop));
  }

  /** Has a group's rotation line up partitions for a pop; true if the pop must wait for that. */
  boolean waitsForRotation(PopCommand pop, Group group) {
    return pop.reads.awaitRotation(group, group.rotation.prepare(pop.widthMax(), pop.reads), clock);
  }

  /** The same for a rotation that has just begun a search; this lines nothing up. */
  boolean waitsForSearch(PopCommand pop, Group group) {
    return pop.reads.awaitRotation(group, group.rotation.waitEndMicros(pop.widthMax()), clock);
  }

  private void timedOut(PopCommand pop) {
    if (!pop.isOver() && lastCall(pop)) {
      endAt(pop, clock.nanoTime() + LAST_CALL_NANOS);
      markForMatch(pop);
      return;
    }
    leave(pop);
    boolean isDiscovery = pop.group == null;
    if (isDiscovery) {
      directory
          .groupsOf(pop.tenant, pop.request.group())
          .filter(group -> group.queue.matches(pop.request))
          .forEach(Group::notePop);
    }
    if (pop.endEmpty()) {
      countEmpty(pop);
    }
  }

  private void markForMatch(PopCommand pop) {
    if (pop.group == null) {
      discovery.mark(pop);
    } else {
      pop.group.consumers.wakePopsFor(pop.request.partition());
    }
  }

  /** Ends a wait for reads or for a fuller batch; true if there was one, so the pop is retried. */
  private static boolean lastCall(PopCommand pop) {
    var pops = pop.group == null ? null : GroupPops.of(pop.group);
    return pop.reads.lastCall() || (pops != null && pops.linger.lastCall(pops, pop));
  }

  public int countWithoutCapacity() {
    return countWithoutCapacity;
  }

  public void leave(PopCommand pop) {
    pop.reads.end(reader);
    if (awaitsCapacity(pop)) {
      withoutCapacity.get(pop.tenant).remove(pop);
    }
    if (pop.group == null && discovery.leave(pop)) {
      counters.parked.decrement();
    } else if (pop.group != null && GroupPops.of(pop.group).unpark(pop)) {
      pop.group.notePop();
      counters.parked.decrement();
    }
    Wakeups.cancel(pop.wakeup);
  }

  /** Ends a short poll, unless it waits for a read or for response memory. */
  void endIfShortPoll(PopCommand pop, boolean readUnderWay) {
    if (pop.isLongPoll || readUnderWay || pop.isOver() || awaitsCapacity(pop)) {
      return;
    }
    leave(pop);
    if (pop.reserve()) {
      pop.serve(pop.nothing(), 0);
      countEmpty(pop);
      commit.respondWhenDurable(pop);
    }
  }

  private void countEmpty(PopCommand pop) {
    counters.popEmpty.increment();
    if (pop.group != null && !pop.group.queue.awaited()) {
      history.add(pop.group.queue, QueueCount.POP_EMPTY, 1);
    }
  }

  public void endEmpty(List<PopCommand> pops) {
    for (var pop : pops) {
      leave(pop);
      pop.endEmpty();
    }
  }

  public void endEmpty(Group group) {
    endEmpty(GroupPops.of(group).waiting());
    // A discovery pop may wait for this group's rotation, and the hooks for its messages.
    group.consumers.wakeQueueWidePops();
  }

  public void endEmpty(Group group, Predicate<PopRequest> ends) {
    endEmpty(GroupPops.of(group).waiting().stream().filter(pop -> ends.test(pop.request)).toList());
  }

  /** The discovery pops of all tenants, and the pops that are parked in some groups. */
  public List<PopCommand> all(Stream<Group> groups) {
    var all = new ArrayList<>(discovery.all());
    groups.forEach(group -> all.addAll(GroupPops.of(group).waiting()));
    return all;
  }

  void waitForCapacity(PopCommand pop) {
    // Segments that were read for this pop may be what fills the tenant's budget.
    pop.reads.end(reader);
    withoutCapacity.computeIfAbsent(pop.tenant, _ -> new LinkedHashSet<>()).add(pop);
    if (pop.wakeup == null) { // A long poll has its timeout already.
      pop.wakeup = clock.at(clock.nanoTime() + CAPACITY_WAIT_NANOS_MAX, () -> refuse(pop));
    }
    scheduleCheck();
  }

  public boolean awaitsCapacity(PopCommand pop) {
    return !withoutCapacity.isEmpty()
        && withoutCapacity.getOrDefault(pop.tenant, Set.of()).contains(pop);
  }

  private void refuse(PopCommand pop) {
    leave(pop);
    pop.reject(responses.noCapacity());
  }

  /**
   * Whether a short poll is to be refused, so that its client retries. The search for a due message
   * may have to read any number of partitions whose messages are all delayed, and an empty response
   * would wrongly say that none is due. A long poll has its own timeout.
   */
  boolean hasSearchedTooLong(PopCommand pop, Group group, long nanoTime) {
    return !pop.isLongPoll
        && !awaitsCapacity(pop)
        && !pop.isOver()
        && nanoTime - pop.cameNanos > SEARCH_NANOS_MAX
        && group.rotation.maySearchLong();
  }

  void refuseDuringSearch(PopCommand pop) {
    leave(pop);
    pop.reject(
        new HttpProblem(
            429,
            "the broker is still searching the stored partitions for a message that is due; a retry continues the search",
            "rate_limited",
            /* retryAfterSeconds= */ 1));
  }

  private void scheduleCheck() {
    if (!checkScheduled && !withoutCapacity.isEmpty()) {
      checkScheduled = true;
      clock.at(clock.nanoTime() + CAPACITY_CHECK_NANOS, this::checkCapacity);
    }
  }

  private boolean hasRoomForSmallResponse(UUID tenant) {
    return responses.popAllowance(tenant) > 0;
  }

  private void checkCapacity() {
    withoutCapacity.forEach((tenant, pops) -> {
      if (responses.allowance(tenant) > 0) {
        pops.forEach(this::markForMatch);
        pops.clear();
      } else if (hasRoomForSmallResponse(tenant)) {
        // Another try for a large message would only read its segment again.
        pops.stream().filter(pop -> !pop.metLargeMessage).forEach(this::markForMatch);
        pops.removeIf(pop -> !pop.metLargeMessage);
      }
    });
    withoutCapacity.values().removeIf(Set::isEmpty);
    countWithoutCapacity = withoutCapacity.values().stream().mapToInt(Set::size).sum();
    checkScheduled = false;
    scheduleCheck();
  }
}
