package dev.queencell.broker.groups;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.SegmentReader;
import dev.queencell.broker.writer.GroupCalls;
import dev.queencell.broker.writer.WriterCalls;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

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
   * A tenant's groups, once for each queue that they read, ordered by name and queue. The stream
   * holds the cursors of a few groups at a time.
   *
   * @param name null for all
   */
  public Stream<GroupView> list(UUID tenant, String name) {
    return new GroupCalls(calls).list(tenant, name).map(this::view);
  }

  /** The cursors whose next message has been due at least this long, the oldest first. */
  public List<CursorView> lagging(UUID tenant, long minLagSeconds) {
    var byLag = Comparator.comparingLong(CursorView::lagSeconds);
    var oldest = new PriorityQueue<>(byLag);
    list(tenant, null)
        .flatMap(GroupView::lagging)
        .filter(cursor -> cursor.lagSeconds() >= minLagSeconds)
        .forEach(
            cursor -> {
              if (oldest.size() < Limits.LAGGING_PLACES_MAX) {
                oldest.add(cursor.alone());
              } else if (byLag.compare(cursor, oldest.element()) > 0) {
                oldest.remove();
                oldest.add(cursor.alone());
              }
            });
    return oldest.stream()
        .sorted(
            byLag
                .reversed()
                .thenComparing(cursor -> cursor.group.name)
                .thenComparing(cursor -> cursor.group.queue)
                .thenComparing(cursor -> cursor.state.partition()))
        .toList();
  }

  private GroupView view(GroupState state) {
    var view = new GroupView(state);
    readDueTimes(view);
    return view;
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
