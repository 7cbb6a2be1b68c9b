package dev.queencell.broker.api.groups;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.ReadAhead;
import dev.queencell.broker.storage.ReadAhead.Address;
import dev.queencell.broker.storage.SegmentReader.Place;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Reads a tenant's consumer groups, with the age of their backlogs. Thread-safe; throws the same
 * exceptions as {@link Engine}.
 *
 * <p>The age of a message that is not in the broker's memory is read from the database on the
 * request's thread, so that the single thread that serves pushes and pops does not wait for it.
 */
public record Groups(WriterCalls calls) {
  /** Ages that one statement reads. */
  private static final int TIMES_PER_READ = 10_000;

  /** The most messages of a group that are read for their own delays; others count the queue's. */
  private static final int DELAYS_PER_GROUP = 4_000;

  /**
   * A tenant's groups, once for each queue that they read, ordered by name and queue. The stream
   * holds the cursors of a few groups at a time.
   *
   * @param name null for all
   */
  public Stream<GroupView> list(UUID tenant, String name) {
    return new GroupCalls(calls).list(tenant, name).flatMap(this::views);
  }

  /** The same with only as many lagging cursors as it takes to judge them. */
  public Stream<GroupView> listBacklogs(UUID tenant, String name) {
    return new GroupCalls(calls).listBacklogs(tenant, name).flatMap(this::views);
  }

  /** The cursors of a listed group that a filter chooses, also in paged-out partitions. */
  Stream<CursorView> cursors(UUID tenant, GroupView group, PartitionFilter filter) {
    if (filter.equals(PartitionFilter.ALL) && group.pagedOut().count() == 0) {
      return group.cursors.stream()
          .sorted(Comparator.comparing(cursor -> cursor.state.partition(), Position::compareNames));
    }
    return cursorsOf(new GroupCalls(calls).pages(tenant, group.name, group.queue, filter));
  }

  private Stream<CursorView> cursorsOf(Stream<List<GroupState>> pages) {
    return pages.flatMap(this::views).flatMap(page -> page.cursors.stream());
  }

  /** A group's lagging cursors in memory, and those of the paged-out partitions written first. */
  private Stream<CursorView> lagging(UUID tenant, GroupView group) {
    long pagedOut =
        Math.min(
            group.pagedOut().lagging() - group.pagedOut().omitted(), Limits.LAGGING_PLACES_MAX);
    return pagedOut == 0
        ? group.lagging()
        : Stream.concat(
            group.lagging(),
            cursorsOf(new GroupCalls(calls).pagedOutBacklog(tenant, group.name, group.queue))
                .filter(cursor -> cursor.state.lag() > 0)
                .limit(pagedOut));
  }

  /** The cursors whose next message has been due at least this long, the oldest first. */
  public List<CursorView> lagging(UUID tenant, long minLagSeconds) {
    var byLag = Comparator.comparingLong(CursorView::lagSeconds);
    var oldest = new PriorityQueue<>(byLag);
    listBacklogs(tenant, null)
        // The omitted cursors lag less than the listed ones.
        .flatMap(group ->
            group.pagedOut().omitted() > 0 && group.lagSeconds() >= minLagSeconds
                ? list(tenant, group.name).filter(whole -> whole.queue.equals(group.queue))
                : Stream.of(group))
        .flatMap(group -> lagging(tenant, group))
        .filter(cursor -> cursor.lagSeconds() >= minLagSeconds)
        .forEach(cursor -> {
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

  private Stream<GroupView> views(List<GroupState> states) {
    var views = states.stream().map(GroupView::new).toList();
    readDueTimes(views);
    return views.stream();
  }

  /**
   * Reads the due times that the writer did not have in memory. Cursors at the same message share a
   * read.
   */
  void readDueTimes(List<GroupView> groups) {
    var unknown = new HashMap<Place, List<CursorView>>();
    for (var cursor : groups.stream().flatMap(GroupView::lagging).toList()) {
      cursor
          .unknownTimes()
          .forEach(place -> unknown.computeIfAbsent(place, _ -> new ArrayList<>()).add(cursor));
    }
    var delayed =
        groups.stream()
            .filter(group -> group.options.delaysMessages())
            .flatMap(group ->
                group
                    .lagging()
                    .flatMap(CursorView::unknownTimes)
                    .distinct()
                    .limit(DELAYS_PER_GROUP))
            .distinct()
            .map(place -> new Address(place.partitionId(), place.offset()))
            .toList();
    var segments = ReadAhead.of(calls::readSegments, delayed);
    for (var at : delayed) {
      var segment = segments.at(at);
      if (segment.isPresent()) {
        for (var cursor : unknown.remove(new Place(at.partitionId(), at.offset()))) {
          cursor.takeDueTime(at.offset(), segment.get(), calls.timeline());
        }
      }
    }
    for (var some :
        unknown.keySet().stream().gather(Gatherers.windowFixed(TIMES_PER_READ)).toList()) {
      calls
          .readSegments(reader -> reader.times(some))
          .forEach((place, micros) ->
              unknown
                  .get(place)
                  .forEach(one -> one.takeDueTime(place.offset(), micros, calls.timeline())));
    }
  }
}
