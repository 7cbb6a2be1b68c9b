package dev.queencell.broker.writer.admin;

import dev.queencell.broker.engine.GroupCommands.GroupBacklog;
import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.Metering.QueueDepth;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.TenantSummary.Lag;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueTotals;
import dev.queencell.broker.writer.tenant.Tenants;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses which consumer groups get their own backlog series (a labelled metric) on the metrics
 * page. Their number is bounded, and the other groups only add to sums. Alerts need a group's own
 * series, so a group whose consumer has died must not be crowded out.
 *
 * <p>Groups with a backlog are therefore chosen in round robin: first by plan and by whether a
 * consumer is active, then by tenant. So neither many tenants of one plan, nor many groups of one
 * tenant, nor many healthy groups take all places. A group is <em>dormant</em>, and only adds to a
 * sum, after a day without a pop, an acknowledgement or a message.
 *
 * <p>Alerts must also outlast a tenant's unloading. So {@link #copySeriesAndSumLag} caches
 * snapshots (<em>copies</em>) of its lagging groups, which are ranked like groups in memory.
 * Without copies, a tenant only adds the backlog in its summary to the sums.
 */
public final class BacklogRanking {
  private static final long DORMANT_MICROS = TimeUnit.DAYS.toMicros(1);
  private static final long ABSENT_MICROS = TimeUnit.SECONDS.toMicros(30);

  /** Groups without a backlog are listed only while the page has fewer groups than this. */
  private static final int FILLED_TO = 50;

  /** The most cursors that are examined to tell how old lags are; groups share them evenly. */
  private static final int AGES_MAX = 2_000;

  /** The most cursors that the copy of one group keeps for that purpose. */
  private static final int COPIED_CURSORS_MAX = 16;

  /** Sorts absent consumers first, the most recently seen on top; others by largest backlog. */
  private static final Comparator<Count> URGENT_FIRST =
      Comparator.comparing(Count::consumer)
          .thenComparingLong(
              one -> one.consumer == Consumer.ABSENT ? -one.seenMicros : -one.messages)
          .thenComparingLong(one -> -one.pushedMicros);

  private final OpenCommit commit;
  private final QueueDirectory directory;
  private final Tenants tenants;
  private final GroupStates states;

  /** The lagging groups and the dead-letter counts of tenants unloaded in the last day. */
  private final SeriesCopies<Count> unloadedGroups =
      new SeriesCopies<>( // A copy takes one place of the cache for each of its cursors.
          count -> count.copy == null ? 1 : Math.max(1, count.copy.cursors().size()), this::lane);

  private final SeriesCopies<QueueDepth> unloadedDeadLetters =
      new SeriesCopies<>(_ -> 1, depth -> planOf(depth.tenant()));

  public BacklogRanking(
      OpenCommit commit, QueueDirectory directory, Tenants tenants, GroupStates states) {
    this.commit = commit;
    this.directory = directory;
    this.tenants = tenants;
    this.states = states;
  }

  private enum Consumer { // In the order of urgency.
    ABSENT, // No pop waits, and the last pop or acknowledgement is ABSENT_MICROS old.
    PRESENT,
    NO_GROUP // The count is of a queue that no group reads.
  }

  /**
   * The backlog of a group, or of a queue that no group reads.
   *
   * @param group null for a queue that no group reads, and for an unloaded tenant
   * @param copy the snapshot of an unloaded tenant's group; else null
   * @param seenMicros a consumer's last sign of life; if none is known, when the group was made
   * @param pushedMicros the time of the queue's newest message
   */
  private record Count(
      Queue.Key queue,
      Group group,
      GroupState copy,
      long messages,
      Consumer consumer,
      long seenMicros,
      long pushedMicros) {
    long dormantAtMicros() {
      return Math.max(seenMicros, pushedMicros) + DORMANT_MICROS;
    }
  }

  /** The groups of one plan and one consumer state, which get one turn in each round together. */
  private record Lane(String plan, Consumer consumer) {}

  /** The backlogs of all tenants; with {@code all}, every group is listed, also if dormant. */
  public ListedBacklogs list(boolean all) {
    long nowMicros = commit.nowMicros();
    var counts = new ArrayList<Count>();
    directory.queues().forEach(queue -> count(queue, nowMicros, counts));
    var copies = unloadedGroups.all().stream().filter(count -> isValid(count, nowMicros)).toList();
    counts.addAll(copies);
    var lagging = new ArrayList<Count>();
    var dormant = new ArrayList<Count>();
    var caughtUp = new ArrayList<Count>();
    for (var count : counts) {
      boolean isDormant = nowMicros >= count.dormantAtMicros();
      if (count.messages > 0) {
        (isDormant ? dormant : lagging).add(count);
      } else if (all || !isDormant) {
        caughtUp.add(count);
      }
    }
    // Lagging groups rank first, then dormant ones if all are wanted, then those without backlog.
    lagging.sort(URGENT_FIRST);
    var ranked = new ArrayList<>(inTurns(inTurns(lagging, one -> one.queue.tenant()), this::lane));
    if (all) {
      ranked.addAll(dormant);
      dormant.clear();
    }
    int withAges = Math.min(ranked.size(), ListedBacklogs.GROUPS_MAX);
    ranked.addAll(caughtUp);
    int shown = all ? ranked.size() : Math.min(ranked.size(), Math.max(withAges, FILLED_TO));
    var listed = new ArrayList<GroupBacklog>();
    var cursors = states.laggingCursors();
    for (var count : ranked.subList(0, shown)) {
      listed.add(backlog(count, cursors, listed.size() < withAges ? AGES_MAX / withAges : 0));
    }
    long ofUnlisted = sum(ranked.stream().skip(shown));
    return new ListedBacklogs(
        listed,
        ofUnlisted
            + sumOfUnloaded(lag -> nowMicros < lag.dormantAtMicros())
            - sum(copies.stream()), // The summaries include the copies, which are ranked already.
        sum(dormant.stream()) + sumOfUnloaded(lag -> nowMicros >= lag.dormantAtMicros()));
  }

  private boolean isValid(Count ofUnloadedTenant, long nowMicros) {
    var summary = tenants.summary(ofUnloadedTenant.queue.tenant());
    return summary != null && summary.isKnown() && nowMicros < ofUnloadedTenant.dormantAtMicros();
  }

  private long sumOfUnloaded(Predicate<Lag> counts) {
    return tenants.summaries().map(TenantSummary::lag).filter(counts).mapToLong(Lag::backlog).sum();
  }

  private List<Count> lagging(Collection<Queue> queues) {
    var counts = new ArrayList<Count>();
    queues.forEach(queue -> count(queue, commit.nowMicros(), counts));
    counts.removeIf(count -> count.messages == 0);
    return counts;
  }

  /** Makes copies for queues that are being unloaded, perhaps in parts; returns their lag. */
  public Lag copySeriesAndSumLag(UUID tenant, Collection<Queue> queues) {
    long nowMicros = commit.nowMicros();
    unloadedGroups.expire(nowMicros);
    unloadedDeadLetters.expire(nowMicros);
    var counts = lagging(queues);
    int available = unloadedGroups.placesFor(tenant);
    int cursorsMax = Math.clamp(available / Math.max(1, counts.size()), 1, COPIED_CURSORS_MAX);
    var cursors = states.laggingCursors();
    var groups =
        counts.stream()
            .filter(count -> nowMicros < count.dormantAtMicros())
            .sorted(URGENT_FIRST)
            .limit(available)
            .map(count -> copy(count, cursors, cursorsMax));
    unloadedGroups.add(tenant, groups, URGENT_FIRST, nowMicros + DORMANT_MICROS);
    var depths =
        queues.stream()
            .filter(queue -> queue.deadLetters.get() > 0)
            .map(queue -> new QueueDepth(tenant, queue.key.name(), queue.deadLetters.get()));
    var deepestFirst = Comparator.comparingLong(QueueDepth::deadLetters).reversed();
    unloadedDeadLetters.add(tenant, depths, deepestFirst, nowMicros + DORMANT_MICROS);
    return lag(counts);
  }

  private Count copy(Count count, LaggingCursors cursors, int cursorsMax) {
    if (count.group == null) {
      return count;
    }
    var state = stateOf(count.group, cursors, cursorsMax);
    return new Count(
        count.queue,
        null,
        state,
        count.messages,
        Consumer.ABSENT, // An unloaded tenant has no waiting pop.
        count.seenMicros,
        count.pushedMicros);
  }

  public void dropCopies(UUID tenant) {
    unloadedGroups.remove(tenant);
    unloadedDeadLetters.remove(tenant);
  }

  /** An unloaded tenant's dead letters by queue, with "" for unknown queues. For any thread. */
  public List<QueueDepth> deadLetters(UUID tenant, TenantSummary.DeadLetters sum) {
    if (sum.count() == 0) {
      return List.of();
    }
    var depths = new ArrayList<>(unloadedDeadLetters.of(tenant));
    if (depths.isEmpty()) { // Without copies, the summary knows only the queue with the most.
      depths.add(new QueueDepth(tenant, sum.deepestQueue(), sum.deepestCount()));
    }
    long rest = sum.count() - depths.stream().mapToLong(QueueDepth::deadLetters).sum();
    if (rest > 0) {
      depths.add(new QueueDepth(tenant, "", rest));
    }
    return List.copyOf(depths);
  }

  /** An unloaded tenant's lagging groups; empty unless all have a copy. For any thread. */
  public Optional<List<GroupState>> copiedGroups(UUID tenant, Lag lag, Instant now) {
    var counts = unloadedGroups.of(tenant);
    var groups =
        counts.stream()
            .filter(count -> count.copy != null)
            .map(count -> count.copy.later(now, COPIED_CURSORS_MAX));
    return sum(counts.stream()) == lag.backlog() ? Optional.of(groups.toList()) : Optional.empty();
  }

  public Lag lag(UUID tenant) {
    return lag(lagging(directory.queuesOf(tenant)));
  }

  private static Lag lag(List<Count> counts) {
    return new Lag(
        sum(counts.stream()),
        counts.stream().mapToLong(Count::dormantAtMicros).max().orElse(0),
        counts.stream().filter(BacklogRanking::mayRaiseAlert).count());
  }

  /** Whether a lagging group has messages that wait for no delay or retry, or is paused. */
  private static boolean mayRaiseAlert(Count count) {
    if (count.group == null) {
      return false;
    }
    long waiting = new QueueTotals(count.group.queue).waiting(count.group);
    return count.messages > waiting || count.group.queue.options().paused().pops();
  }

  /** Adds a count for each group of a queue, or one for the queue's messages if it has no group. */
  private void count(Queue queue, long nowMicros, List<Count> into) {
    var backlogs = new QueueTotals(queue).backlogs();
    long pushedMicros = backlogs.newestMicros();
    for (var group : queue.groups.values()) {
      long lastMicros = Math.max(group.lastPopMicros(), group.lastAckMicros());
      long seenMicros =
          group.consumers.count() > 0 ? nowMicros : Math.max(lastMicros, group.createdAtMicros);
      var consumer = nowMicros - seenMicros < ABSENT_MICROS ? Consumer.PRESENT : Consumer.ABSENT;
      long messages = backlogs.byGroup().get(group);
      into.add(new Count(queue.key, group, null, messages, consumer, seenMicros, pushedMicros));
    }
    long kept = backlogs.stored();
    if (queue.groups.isEmpty() && kept > 0) {
      into.add(new Count(queue.key, null, null, kept, Consumer.NO_GROUP, 0, pushedMicros));
    }
  }

  private Lane lane(Count count) {
    return new Lane(planOf(count.queue.tenant()), count.consumer);
  }

  private String planOf(UUID tenant) {
    return tenants.limits(tenant).plan();
  }

  /**
   * Orders counts in round robin: the first of each key, then the second of each, and so on. Unlike
   * a {@code FairQueue}, each round keeps the order of the list, so two calls can be nested.
   */
  private static List<Count> inTurns(List<Count> counts, Function<Count, ?> key) {
    Map<Object, Integer> turnsTaken = new HashMap<>();
    var rounds = new ArrayList<List<Count>>();
    for (var count : counts) {
      int turn = turnsTaken.merge(key.apply(count), 1, Integer::sum);
      if (turn > rounds.size()) {
        rounds.add(new ArrayList<>(1));
      }
      rounds.get(turn - 1).add(count);
    }
    return rounds.stream().flatMap(List::stream).toList();
  }

  private static long sum(Stream<Count> counts) {
    return counts.mapToLong(Count::messages).sum();
  }

  private GroupBacklog backlog(Count count, LaggingCursors cursors, int cursorsMax) {
    var key = count.queue;
    var group = count.group == null ? null : stateOf(count.group, cursors, cursorsMax);
    if (count.copy != null) {
      group = count.copy.later(commit.timeline().instant(commit.nowMicros()), cursorsMax);
    }
    return new GroupBacklog(key.tenant(), planOf(key.tenant()), key.name(), count.messages, group);
  }

  /** A group with the cursors that have the longest backlogs. */
  private GroupState stateOf(Group group, LaggingCursors cursors, int cursorsMax) {
    var longestSoFar = new PriorityQueue<>(Comparator.comparingLong(GroupCursor::pending));
    if (cursorsMax > 0) {
      for (var cursor : cursors.of(group).cursors()) {
        longestSoFar.add(cursor);
        if (longestSoFar.size() > cursorsMax) {
          longestSoFar.remove();
        }
      }
    }
    return states.of(group, longestSoFar);
  }
}
