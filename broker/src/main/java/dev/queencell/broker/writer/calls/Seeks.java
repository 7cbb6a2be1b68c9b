package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.jobs.DeferredSweep;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.Seek;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Moves a consumer group's read positions to a point in time, for {@link GroupCalls#seek}: finds
 * out whether the seek goes back or forward, and then moves them in commits of bounded size. A
 * partition that is <em>paged out</em> exists only in the database, and a <em>deferred</em> message
 * waits in a row of its own. Thread-safe; throws like {@link Engine}.
 */
public record Seeks(WriterCalls calls) {
  /** A seek over more partitions, or over many open messages, is several commits. */
  private static final int PARTITIONS_PER_MOVE = 1_000;

  /** Seeks to a time (MAX_VALUE: the end); {@code offsets} reads the first offsets since then. */
  public int seek(
      CursorKey key, long since, int groupsMax, Function<long[], Map<Long, Long>> offsets) {
    var tenant = key.tenant();
    var wait = new BackgroundWait(calls, tenant);
    var found =
        calls.onPartitions(
            tenant, GroupCalls.partitionOf(key), writer -> survey(writer, key, since));
    var starts = starts(found.moves, offsets);
    boolean isBack =
        goesBack(found.moves, starts)
            || (found.skipped != null && goesBackInPagedOut(key, since, found, offsets));
    var seek = new Seek(since, isBack);
    if (found.pagedOut == 0) {
      return move(key, found.queueId, starts, seek, groupsMax);
    }
    // Partitions may have come or left since the survey.
    var rest = movePagedOut(key, seek, groupsMax, wait);
    int moved = move(key, rest.queueId, starts(rest.moves, offsets), seek, groupsMax);
    wait.untilCounted(key.queue());
    return rest.pagedOut + moved;
  }

  /** Moves the paged-out cursors, and returns the others. */
  private Survey movePagedOut(CursorKey key, Seek seek, int groupsMax, BackgroundWait wait) {
    WriterTask.Steps<Survey> steps =
        (writer, command) -> {
          var queue = writer.directory.find(key.tenant(), key.queue());
          if (!writer.growth.admitsGroup(key.tenant(), queue, key.group(), groupsMax)) {
            command.abandon();
            command.future.completeExceptionally(GroupCommands.tooManyGroups(groupsMax));
          } else {
            boolean isMoved = writer.groupAdmin.movePagedOut(key, seek);
            command.finish(isMoved ? survey(writer, key, seek.sinceMicros()) : null);
          }
        };
    do {
      var rest = calls.inSteps(key.tenant(), steps);
      if (rest != null) {
        return rest;
      }
    } while (wait.pause());
    throw new EngineUnavailableException(
        "the jobs that earlier seeks have ended are still being deleted", null);
  }

  private static boolean goesBack(List<Move> moves, Map<Long, Long> starts) {
    return moves.stream().anyMatch(move -> starts.get(move.partition) <= move.passed);
  }

  /**
   * Searches the paged-out partitions for a message since a time that the group has passed. For a
   * seek back, the first page usually has one.
   */
  private boolean goesBackInPagedOut(
      CursorKey key, long since, Survey found, Function<long[], Map<Long, Long>> offsets) {
    var seen =
        found.moves.stream().map(Move::partition).collect(Collectors.toCollection(HashSet::new));
    PartitionLists.Copier<List<Move>> withPagedIn =
        (_, queue, page) -> {
          // No page has a partition that was paged in during the search.
          var pagedIn = queue.partitions.values().stream().filter(one -> !seen.contains(one.id));
          var moves = movesOf(Stream.concat(page.stream(), pagedIn), key.group(), since);
          seen.clear();
          seen.addAll(queue.partitionsById.keySet());
          return moves;
        };
    return new PartitionLists(calls, key.tenant(), key.queue())
        .pagesWithout(found.skipped, Position.before(since), withPagedIn)
        .anyMatch(moves -> goesBack(moves, starts(moves, offsets)));
  }

  private static Map<Long, Long> starts(
      List<Move> moves, Function<long[], Map<Long, Long>> offsets) {
    var starts = new HashMap<Long, Long>();
    moves.forEach(move -> starts.put(move.partition, move.start));
    moves.stream()
        .filter(Move::needsRead)
        .gather(Gatherers.windowFixed(PARTITIONS_PER_MOVE))
        .forEach(
            some ->
                starts.putAll(offsets.apply(some.stream().mapToLong(Move::partition).toArray())));
    return starts;
  }

  /** The steps of a seek, given the next offset to deliver for each partition's number. */
  public int move(CursorKey key, long queueId, Map<Long, Long> starts, Seek seek, int groupsMax) {
    var tenant = key.tenant();
    Function<Partition, Long> committed =
        found -> starts.containsKey(found.id) ? starts.get(found.id) - 1 : null;
    Function<Queue, List<DeferredSweep.SweptCursor>> toSweep =
        queue ->
            Stream.concat(
                    DeferredSweep.cursorsToSweep(queue, key.group(), committed, seek).stream(),
                    pagedOutSince(queue, key.group(), starts, seek))
                .toList();
    var _ = sweepDeferred(tenant, key.queue(), toSweep, seek, Long.MAX_VALUE);
    var all = List.copyOf(starts.entrySet());
    int moved = 0;
    // Some partitions at a time, so that others are served between.
    for (int done = 0; done < all.size(); ) {
      var some = all.subList(done, Math.min(all.size(), done + PARTITIONS_PER_MOVE));
      int left = all.size() - done;
      var step =
          calls.onPartitions(
              tenant,
              names -> some.forEach(start -> names.add(new PartitionId(queueId, start.getKey()))),
              writer -> {
                var result = writer.groupAdmin.move(key, some, seek, groupsMax);
                if (result != null && result.taken() == left && key.partition() == null) {
                  writer.groupAdmin.restartLap(key);
                }
                return result;
              });
      if (step == null) {
        throw GroupCommands.tooManyGroups(groupsMax);
      }
      done += step.taken();
      moved += step.found();
    }
    if (seek.isByTime()) {
      // Messages that were offloaded since the first sweep have escaped both it and the move.
      toSweep = queue -> DeferredSweep.cursorsToSweep(queue, key.group(), committed, null);
      var _ = sweepDeferred(tenant, key.queue(), toSweep, seek, 0);
      backfill(key, seek.sinceMicros());
    }
    return moved;
  }

  /** For a seek by time, the cursors to sweep in partitions paged out since its survey. */
  private static Stream<DeferredSweep.SweptCursor> pagedOutSince(
      Queue queue, String group, Map<Long, Long> starts, Seek seek) {
    if (!seek.isByTime() || !queue.pagedOut().hasDeferred()) {
      return Stream.empty();
    }
    return starts.keySet().stream()
        .filter(id -> !queue.partitionsById.containsKey(id))
        .map(
            id ->
                new DeferredSweep.SweptCursor(
                    group, new PartitionId(queue.id, id), starts.get(id) - 1));
  }

  private void backfill(CursorKey key, long sinceMicros) {
    WriterTask.Steps<Boolean> steps =
        (writer, command) ->
            writer.groupAdmin.backfill(key, sinceMicros, () -> command.finish(true));
    var used = GroupCalls.partitionOf(key);
    var _ = calls.run(key.tenant(), () -> new WriterTask<>(key.tenant(), steps).using(used));
  }

  /**
   * Ends deferred messages before a seek or a purge, in one commit for each {@link DeferredSweep}.
   *
   * @param end sweeps the deferred messages below this offset, from the highest down
   * @return the messages that are gone by this, since only their copies were stored
   */
  public long sweepDeferred(
      UUID tenant,
      String queue,
      Function<Queue, List<DeferredSweep.SweptCursor>> toSweep,
      Seek seek,
      long end) {
    var copies = new HashMap<Long, Long>();
    for (var cursor : calls.onQueue(tenant, queue, toSweep).orElse(List.of())) {
      long ofCursor = 0;
      long below = end;
      do {
        long from = below;
        var step = calls.run(tenant, () -> new DeferredSweep(tenant, cursor, seek, from));
        below = step.below();
        ofCursor += step.copies();
      } while (below > 0);
      copies.merge(cursor.partitionId().partition(), ofCursor, Math::max);
    }
    return copies.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * The planned move of a group's cursor in one partition.
   *
   * @param passed the last offset that the group has had
   * @param start the next offset to deliver, unless a read finds one
   * @param needsRead the partition may hold messages from both sides of the seek's time
   */
  private record Move(long partition, long passed, long start, boolean needsRead) {}

  /**
   * The partitions that a seek affects: a move for each in memory, and a count of the others.
   *
   * @param skipped what a search for the seek's direction may skip; null if no search is needed
   */
  private record Survey(long queueId, List<Move> moves, int pagedOut, PagedRows.Summable skipped) {}

  private static Survey survey(WriterParts writer, CursorKey key, long since) {
    var queue = writer.directory.find(key.tenant(), key.queue());
    if (queue == null) {
      return new Survey(0, List.of(), 0, null);
    }
    boolean isWhole = key.partition() == null;
    var group = queue.groups.get(key.group());
    // A cursor that leases spans goes to the seek's time in either direction.
    boolean needsSearch =
        isWhole
            && !queue.options().leasesSpans()
            && PagedQueue.of(queue).mayHavePassed(group, since);
    return new Survey(
        queue.id,
        movesOf(queue.partitionsNamed(key.partition()), key.group(), since),
        isWhole ? queue.partitionCount() - queue.partitions.size() : 0,
        needsSearch ? PagedQueue.of(queue).notPassed(group, since) : null);
  }

  private static List<Move> movesOf(Stream<Partition> partitions, String group, long since) {
    return partitions.map(one -> moveOf(one, one.cursor(group), since)).toList();
  }

  private static Move moveOf(Partition one, GroupCursor cursor, long since) {
    boolean skipsAll =
        since == Long.MAX_VALUE || (one.open() == null && since > one.newestAtMicros());
    boolean readsAll = one.firstOffset() < one.sealedEnd() && since <= one.oldestAtMicros();
    long passed = cursor == null ? -1 : cursor.status().passedByPops();
    long start = readsAll ? one.firstOffset() : one.nextOffset();
    return new Move(one.id, passed, start, !skipsAll && !readsAll);
  }
}
