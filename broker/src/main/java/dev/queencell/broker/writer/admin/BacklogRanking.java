package dev.queencell.broker.writer.admin;

import dev.queencell.broker.engine.GroupCommands.GroupBacklog;
import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.writer.state.Group;
import dev.queencell.broker.writer.state.GroupCursor;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.QueueDirectory;
import dev.queencell.broker.writer.state.TenantPlans;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Chooses the groups that get series on the metrics page.
 *
 * <p>A group is <em>dormant</em> after a day without a pop, an acknowledgement or a message; it
 * only adds to one sum. The other groups with a backlog take turns for the places: first by plan
 * and by whether a consumer is there, then by tenant. So neither many tenants of one plan, nor many
 * groups of one tenant, nor many healthy groups hide a consumer that has died.
 */
public record BacklogRanking(
    OpenCommit commit, QueueDirectory directory, TenantPlans plans, GroupStates states) {
  private static final long DORMANT_MICROS = TimeUnit.DAYS.toMicros(1);
  private static final long ABSENT_MICROS = TimeUnit.SECONDS.toMicros(30);

  /** Groups without a backlog fill a bounded page up to so many. */
  private static final int FILLED_TO = 50;

  /**
   * Partitions whose next message's age is looked up; the groups with a backlog share them evenly.
   */
  private static final int AGES_MAX = 2_000;

  /** Of groups without a consumer, the one that lost it last; of all others, the largest. */
  private static final Comparator<Count> URGENT_FIRST =
      Comparator.comparing(Count::consumer)
          .thenComparingLong(
              one -> one.consumer == Consumer.ABSENT ? -one.seenMicros : -one.messages)
          .thenComparingLong(one -> -one.pushedMicros);

  private enum Consumer {
    ABSENT,
    PRESENT,
    NO_GROUP
  }

  /**
   * The backlog of a group, or of a queue that no group reads.
   *
   * @param seenMicros a consumer's last sign of life; before the first one in this term, when the
   *     group was made
   * @param pushedMicros the time of the queue's newest message
   */
  private record Count(
      Queue queue,
      Group group,
      long messages,
      Consumer consumer,
      long seenMicros,
      long pushedMicros) {}

  /** The groups that take one turn together. */
  private record Lane(String plan, Consumer consumer) {}

  /**
   * The backlogs of all tenants.
   *
   * @param all lists every group, dormant ones too
   */
  public ListedBacklogs list(boolean all) {
    long nowMicros = commit.nowMicros();
    var counts = new ArrayList<Count>();
    directory.queues().forEach(queue -> count(queue, nowMicros, counts));
    var lagging = new ArrayList<Count>();
    var dormant = new ArrayList<Count>();
    var caughtUp = new ArrayList<Count>();
    for (var count : counts) {
      boolean isDormant =
          nowMicros - Math.max(count.seenMicros, count.pushedMicros) >= DORMANT_MICROS;
      if (count.messages > 0) {
        (isDormant ? dormant : lagging).add(count);
      } else if (all || !isDormant) {
        caughtUp.add(count);
      }
    }
    lagging.sort(URGENT_FIRST);
    var ranked =
        new ArrayList<>(inTurns(inTurns(lagging, one -> one.queue.key.tenant()), this::lane));
    if (all) {
      ranked.addAll(dormant);
      dormant.clear();
    }
    int aged = Math.min(ranked.size(), ListedBacklogs.GROUPS_MAX);
    ranked.addAll(caughtUp);
    int shown = all ? ranked.size() : Math.min(ranked.size(), Math.max(aged, FILLED_TO));
    var listed = new ArrayList<GroupBacklog>();
    for (var count : ranked.subList(0, shown)) {
      listed.add(backlog(count, listed.size() < aged ? AGES_MAX / aged : 0));
    }
    return new ListedBacklogs(listed, sum(ranked.stream().skip(shown)), sum(dormant.stream()));
  }

  private void count(Queue queue, long nowMicros, List<Count> into) {
    var pending = new HashMap<Group, Long>();
    long kept = 0;
    long pushedMicros = 0;
    for (var partition : queue.partitions.values()) {
      kept += partition.nextOffset - partition.firstOffset;
      pushedMicros = Math.max(pushedMicros, partition.newestAtMicros);
      for (var cursor : partition.cursors()) {
        if (cursor.hasPending()) {
          pending.merge(cursor.group, cursor.pending(), Long::sum);
        }
      }
    }
    for (var group : queue.groups.values()) {
      long lastMicros = Math.max(group.lastPopMicros, group.lastAckMicros);
      long seenMicros =
          group.consumers.count() > 0 ? nowMicros : Math.max(lastMicros, group.createdAtMicros);
      var consumer = nowMicros - seenMicros < ABSENT_MICROS ? Consumer.PRESENT : Consumer.ABSENT;
      long messages = pending.getOrDefault(group, 0L);
      into.add(new Count(queue, group, messages, consumer, seenMicros, pushedMicros));
    }
    if (queue.groups.isEmpty() && kept > 0) {
      into.add(new Count(queue, null, kept, Consumer.NO_GROUP, 0, pushedMicros));
    }
  }

  private Lane lane(Count count) {
    return new Lane(plans.code(count.queue.key.tenant()), count.consumer);
  }

  /**
   * The first count of each key, then the second of each, and so on. Unlike a {@code FairQueue},
   * each round keeps the order of the list.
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

  private GroupBacklog backlog(Count count, int cursorsMax) {
    var key = count.queue.key;
    var group =
        count.group == null ? null : states.of(count.group, longest(count.group, cursorsMax));
    var plan = plans.code(key.tenant());
    return new GroupBacklog(key.tenant(), plan, key.name(), count.messages, group);
  }

  private static Collection<GroupCursor> longest(Group group, int cursorsMax) {
    var longest = new PriorityQueue<>(Comparator.comparingLong(GroupCursor::pending));
    if (cursorsMax > 0) {
      for (var cursor : group.cursors()) {
        if (cursor.hasPending()) {
          longest.add(cursor);
        }
        if (longest.size() > cursorsMax) {
          longest.remove();
        }
      }
    }
    return longest;
  }
}
