package dev.queencell.broker.groups;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.writer.GroupCalls;
import dev.queencell.broker.writer.WriterCalls;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;

/**
 * Reads a tenant's consumer groups, with the age of their backlogs. Thread-safe; throws like {@link
 * Engine}.
 *
 * <p>The age of a message that is not in the writer's memory is read on the request's thread, so
 * that the writer does not wait for it.
 */
public record Groups(WriterCalls calls) {
  /** Ages that one statement reads. */
  private static final int TIMES_PER_READ = 10_000;

  /** Segments that are read for the delays of their messages; the others count from the queue's. */
  private static final int DELAYS_PER_READ = 1_000;

  /**
   * A tenant's groups, once for each queue that they read, ordered by name and queue.
   *
   * @param name null for all
   */
  public List<GroupView> list(UUID tenant, String name) {
    Comparator<GroupView> byName = Comparator.comparing(group -> group.name);
    return views(tenant, name).stream().sorted(byName.thenComparing(group -> group.queue)).toList();
  }

  /** The cursors whose next message has been due at least this long, the oldest first. */
  public List<CursorView> lagging(UUID tenant, long minLagSeconds) {
    return views(tenant, null).stream()
        .flatMap(GroupView::lagging)
        .filter(cursor -> cursor.lagSeconds() >= minLagSeconds)
        .sorted(Comparator.comparingLong(CursorView::lagSeconds).reversed())
        .limit(Limits.LAGGING_PLACES_MAX)
        .toList();
  }

  private List<GroupView> views(UUID tenant, String name) {
    var views = new GroupCalls(calls).list(tenant, name).stream().map(GroupView::new).toList();
    views.forEach(this::readDueTimes);
    return views;
  }

  /** Reads the due times that the writer did not have in memory. */
  void readDueTimes(GroupView group) {
    var unknown = group.lagging().filter(cursor -> cursor.dueAt == null);
    for (var some : unknown.gather(Gatherers.windowFixed(TIMES_PER_READ)).toList()) {
      var offsets = new HashMap<Long, Long>();
      some.forEach(
          cursor -> offsets.put(cursor.state.partitionId().partition(), cursor.state.nextOffset()));
      var written = calls.readSegments(reader -> reader.times(offsets));
      for (var cursor : some) {
        var micros = written.get(cursor.state.partitionId().partition());
        if (micros != null) {
          cursor.dueAt = Times.instant(micros + Visibility.delayMicros(group.options));
        }
      }
      if (group.options.delaysMessages()) {
        some.stream().limit(DELAYS_PER_READ).forEach(this::readOwnDelay);
      }
    }
  }

  private void readOwnDelay(CursorView cursor) {
    var source = SegmentReader.Source.of(cursor.state.partitionId().partition());
    long offset = cursor.state.nextOffset();
    calls
        .readSegments(reader -> reader.forward(source, offset, offset + 1, 1, Long.MAX_VALUE))
        .forEach(cursor::takeDueTime);
  }
}
