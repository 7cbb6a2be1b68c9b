package dev.queencell.broker.groups;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.groups.GroupTasks.Position;
import dev.queencell.broker.groups.GroupTasks.State;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.writer.GroupStart;
import dev.queencell.broker.writer.WriterCalls;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The consumer groups of a broker: what they are at, and how they are moved and removed. Everything
 * is one tenant's; a group or queue of another is as good as missing. Thread-safe; throws like
 * {@link Engine}.
 *
 * <p>Asks the writer about groups and has them moved. What the writer does not have in memory, the
 * age of an old message or where an instant lies in a partition, is read on the request's thread,
 * so that the writer does not wait for it.
 */
public final class Groups {
  /** Ages that one statement reads. */
  private static final int TIMES_PER_READ = 10_000;

  /** A seek over more partitions is several commits. */
  private static final int PARTITIONS_PER_MOVE = 1_000;

  /** Segments that are read for the delays of their messages; the others count from the queue's. */
  private static final int DELAYS_PER_READ = 1_000;

  private static final long MICROS_PER_SECOND = 1_000_000L;

  private final WriterCalls calls;

  public Groups(WriterCalls calls) {
    this.calls = calls;
  }

  /** Every group of a tenant, once for each queue that it reads. */
  public List<GroupView> list(UUID tenant) {
    var views = new ArrayList<GroupView>();
    var states = states(tenant, null);
    var times = oldestTimes(states);
    for (var state : states) {
      views.add(view(state, times));
    }
    views.sort(Comparator.comparing(GroupView::name).thenComparing(GroupView::queue));
    return views;
  }

  /** The positions of one group on all queues, ordered by queue and partition. */
  public List<CursorView> positions(UUID tenant, String group) {
    var positions = cursorViews(states(tenant, group));
    positions.sort(Comparator.comparing(CursorView::queue).thenComparing(CursorView::partition));
    return positions;
  }

  /**
   * The positions of all groups whose oldest message left is at least this old, the oldest first;
   * no more than {@link Limits#LAGGING_PLACES_MAX}.
   */
  public List<CursorView> lagging(UUID tenant, long minLagSeconds) {
    var positions = cursorViews(states(tenant, null));
    positions.removeIf(position -> position.lag() == 0 || position.lagSeconds() < minLagSeconds);
    positions.sort(Comparator.comparingLong(CursorView::lagSeconds).reversed());
    return positions.size() <= Limits.LAGGING_PLACES_MAX
        ? positions
        : positions.subList(0, Limits.LAGGING_PLACES_MAX);
  }

  private List<State> states(UUID tenant, String group) {
    return calls.onWriter(tenant, writer -> GroupTasks.states(writer, tenant, group));
  }

  static GroupView view(State state, Map<Position, Long> times) {
    long lag = 0;
    long lagSeconds = 0;
    int lagging = 0;
    boolean consumed = false;
    for (var position : state.positions()) {
      lag += position.lag();
      lagging += position.lag() > 0 ? 1 : 0;
      lagSeconds = Math.max(lagSeconds, lagSeconds(position, times));
      consumed |= position.delivered() && position.committed() >= 0;
    }
    var head =
        state.positions().stream()
            .filter(position -> position.lag() > 0)
            .min(
                Comparator.comparingLong(position -> times.getOrDefault(position, Long.MAX_VALUE)));
    boolean subscribed = state.mode() != null;
    return new GroupView(
        state.name(),
        state.queue(),
        state.positions().size(),
        lagging,
        lag,
        lagSeconds,
        consumed,
        state.mode(),
        subscribed ? instant(state.subscribedFromMicros()) : null,
        instant(state.createdAtMicros()),
        state.conflation(),
        state.paused(),
        state.consumers(),
        (int) state.positions().stream().filter(position -> position.leaseId() != null).count(),
        head.map(position -> cursorView(state, position, times)).orElse(null));
  }

  private List<CursorView> cursorViews(List<State> states) {
    var times = oldestTimes(states);
    var views = new ArrayList<CursorView>();
    for (var state : states) {
      for (var position : state.positions()) {
        views.add(cursorView(state, position, times));
      }
    }
    return views;
  }

  private static CursorView cursorView(State state, Position position, Map<Position, Long> times) {
    var oldest = times.get(position);
    return new CursorView(
        state.name(),
        state.queue(),
        state.conflation(),
        position.partitionName(),
        position.partitionId(),
        position.leaseId(),
        position.committed() + 1,
        position.nextWanted(),
        position.lag(),
        lagSeconds(position, times),
        oldest == null ? null : instant(oldest),
        position.delivery());
  }

  private static long lagSeconds(Position position, Map<Position, Long> times) {
    var oldest = times.get(position);
    return oldest == null ? 0 : Math.max(0, (position.nowMicros() - oldest) / MICROS_PER_SECOND);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /** When the oldest message left of each position was, or is, due. */
  Map<Position, Long> oldestTimes(List<State> states) {
    var times = new HashMap<Position, Long>();
    for (var state : states) {
      // A partition has one position per group, so that its number names the position.
      Map<Long, Position> unknown = new HashMap<>();
      for (var position : state.positions()) {
        if (position.oldestMicros() > 0) {
          times.put(position, position.oldestMicros());
        } else if (position.lag() > 0) {
          unknown.put(position.partition(), position);
        }
        if (unknown.size() == TIMES_PER_READ) {
          readTimes(unknown, times);
        }
      }
      readTimes(unknown, times);
    }
    return times;
  }

  private void readTimes(Map<Long, Position> unknown, Map<Position, Long> into) {
    if (unknown.isEmpty()) {
      return;
    }
    Map<Long, Long> offsets = HashMap.newHashMap(unknown.size());
    unknown.forEach((partition, position) -> offsets.put(partition, position.nextWanted()));
    read(reader -> reader.times(offsets))
        .forEach(
            (partition, micros) -> {
              var position = unknown.get(partition);
              into.put(position, micros + position.delayMicros());
            });
    unknown.values().stream()
        .filter(Position::delaysMessages)
        .limit(DELAYS_PER_READ)
        .forEach(position -> into.computeIfPresent(position, (same, due) -> due(position, due)));
    unknown.clear();
  }

  /** When a message is due that may have a delay of its own: its segment knows. */
  private long due(Position position, long otherwise) {
    long wanted = position.nextWanted();
    var at = SegmentReader.Source.of(position.partition());
    var segments = read(reader -> reader.forward(at, wanted, wanted + 1, 1, Long.MAX_VALUE));
    if (segments.isEmpty()) {
      return otherwise;
    }
    var segment = segments.getFirst();
    int index = (int) Math.max(0, wanted - segment.base());
    return Visibility.dueMicros(
        segment.createdAtMicros(), segment.frames(), index, position.delayMicros());
  }

  /**
   * Changes since when a group wants messages, on every queue that it subscribed to. Positions that
   * it has stay where they are.
   *
   * @return the number of queues
   */
  public int resubscribe(UUID tenant, String group, Instant from) {
    return calls.onWriter(tenant, writer -> GroupTasks.resubscribe(writer, tenant, group, from));
  }

  /**
   * Moves a group on a whole queue: live leases end, and what follows the new position is delivered
   * again.
   *
   * @param from the first message written since then is the next; null: behind the last
   * @return the number of partitions; empty when the queue is missing or has none
   */
  public OptionalInt seek(UUID tenant, String group, String queue, Instant from) {
    var ends = calls.onWriter(tenant, writer -> GroupTasks.ends(writer, tenant, queue, null));
    var starts = new HashMap<>(ends.nextOffsets());
    if (from != null && !starts.isEmpty()) {
      starts.putAll(
          read(reader -> reader.firstOffsetsSince(ends.queue(), GroupStart.micros(from))));
    }
    int moved = move(tenant, group, queue, starts);
    return moved == 0 ? OptionalInt.empty() : OptionalInt.of(moved);
  }

  /** Like {@link #seek} on one partition; false when it is missing. */
  public boolean seekPartition(
      UUID tenant, String group, String queue, String partition, Instant from) {
    var ends = calls.onWriter(tenant, writer -> GroupTasks.ends(writer, tenant, queue, partition));
    var starts = new HashMap<>(ends.nextOffsets());
    if (from != null) {
      starts.replaceAll(
          (id, end) ->
              read(
                  reader ->
                      reader.firstSince(
                          SegmentReader.Source.of(id),
                          ends.firstOffsets().get(id),
                          end,
                          GroupStart.micros(from))));
    }
    return move(tenant, group, queue, starts) > 0;
  }

  /** Some partitions at a time, so that others are served between. */
  private int move(UUID tenant, String group, String queue, Map<Long, Long> starts) {
    int moved = 0;
    var some = new HashMap<Long, Long>();
    for (var left = starts.entrySet().iterator(); left.hasNext(); ) {
      var start = left.next();
      some.put(start.getKey(), start.getValue());
      if (some.size() == PARTITIONS_PER_MOVE || !left.hasNext()) {
        var next = Map.copyOf(some);
        moved +=
            calls.onWriter(tenant, writer -> GroupTasks.seek(writer, tenant, queue, group, next));
        some.clear();
      }
    }
    return moved;
  }

  /**
   * Removes a group's positions, and so ends its leases and waiting pops. Its next pop is a first
   * one.
   *
   * @param queue null: on all queues
   * @param deleteMetadata removes its subscriptions too; else they decide where it starts anew
   * @return the number of positions
   */
  public int delete(UUID tenant, String group, String queue, boolean deleteMetadata) {
    return calls.onWriter(
        tenant, writer -> GroupTasks.delete(writer, tenant, group, queue, deleteMetadata));
  }

  private <T> T read(Reading<T> reading) {
    return calls.read(connection -> reading.read(new SegmentReader(connection)));
  }

  private interface Reading<T> {
    T read(SegmentReader reader) throws SQLException;
  }
}
