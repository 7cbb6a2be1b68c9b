package dev.queencell.broker.writer.calls;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.jobs.DeferredSweep;
import dev.queencell.broker.writer.jobs.DeferredSweep.SweptCursor;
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
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Moves a consumer group's cursors to a point in time, for {@link GroupCalls#seek}, so that a user
 * can replay the last hour or skip a backlog. A queue may have millions of partitions, so this
 * takes many commits of bounded size. Thread-safe; throws like {@code Engine}.
 *
 * <p>A <em>survey</em> first finds each cursor's new start, and with it the direction. If any
 * cursor would go back, this is a <em>seek back</em>: the user wants work repeated, so no partition
 * may drop an unfinished job. {@code Seek} has the rules for leased and waiting messages.
 *
 * <p>A group that pops by name is moved only where it has a cursor, or it would read everywhere.
 *
 * <p>Paged-out partitions get the seek as one record in their queue. For the others, a
 * <em>sweep</em> deletes the deferred messages that the seek ends, and the cursors move. Last comes
 * a backfill.
 */
public record Seeks(WriterCalls calls) {
  private static final int PARTITIONS_PER_MOVE = 1_000; // Bounds one commit, and one read.

  /**
   * Seeks to a time (MAX_VALUE: the end), and counts the partitions. {@code offsets} reads, by
   * partition id, the first offset since then. A new group beyond {@code groupsMax} is refused.
   */
  public int seek(
      CursorKey key, long since, int groupsMax, Function<long[], Map<Long, Long>> offsets) {
    var tenant = key.tenant();
    var wait = new BackgroundWait(calls, tenant);
    var used = GroupCalls.partitionOf(key);
    var survey = calls.onPartitions(tenant, used, writer -> survey(writer, key, since));
    var starts = starts(survey.moves, offsets);
    boolean isBack =
        goesBack(survey.moves, starts)
            || (survey.skipped != null && goesBackInPagedOut(key, since, survey, offsets));
    var seek = new Seek(since, isBack);
    if (survey.pagedOut == 0) {
      return move(key, survey.queueId, starts, seek, groupsMax);
    }
    // Partitions may have entered or left memory, so they are surveyed again; the direction stays.
    var rest = movePagedOut(key, seek, groupsMax, wait);
    var batches = rest.readsPart ? movesByPage(key, since) : Stream.of(rest.moves);
    int moved =
        batches
            .mapToInt(
                moves -> moveCursors(key, rest.queueId, starts(moves, offsets), seek, groupsMax))
            .sum();
    backfill(key, seek);
    wait.untilCounted(key.queue());
    return moved + (rest.readsPart ? 0 : rest.pagedOut);
  }

  /** The moves of all cursors of a group, in memory or not. Each page is read when it is needed. */
  private Stream<List<Move>> movesByPage(CursorKey key, long since) {
    return new PartitionLists(calls, key.tenant(), key.queue())
        .pages(
            Order.NAME,
            Position.START,
            (_, _, page) -> movesOf(readBy(key.group(), page.stream()), key.group(), since));
  }

  private static Stream<Partition> readBy(String group, Stream<Partition> partitions) {
    return partitions.filter(one -> one.cursor(group) != null);
  }

  /**
   * Records the seek for the paged-out cursors if it can, and surveys the others in the same task.
   */
  private Survey movePagedOut(CursorKey key, Seek seek, int groupsMax, BackgroundWait wait) {
    WriterTask.Steps<Survey> steps =
        (writer, command) -> {
          var queue = writer.directory.find(key.tenant(), key.queue());
          if (!writer.growth.admitsGroup(key.tenant(), queue, key.group(), groupsMax)) {
            command.abandon(); // Ends the task without a value, so that it can fail.
            command.future.completeExceptionally(GroupCommands.tooManyGroups(groupsMax));
          } else {
            boolean goesOn =
                readsPart(queue, key.group()) || writer.groupAdmin.movePagedOut(key, seek);
            command.finish(goesOn ? survey(writer, key, seek.sinceMicros()) : null);
          }
        };
    do {
      var rest = calls.inSteps(key.tenant(), steps);
      boolean awaitsCleanup = rest == null;
      if (!awaitsCleanup) {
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
   * Searches the paged-out partitions, and those that enter memory meanwhile, for a message since a
   * time that the group has passed. For a seek back, the first page usually has one.
   */
  private boolean goesBackInPagedOut(
      CursorKey key, long since, Survey survey, Function<long[], Map<Long, Long>> offsets) {
    var seen = new HashSet<>(survey.moves.stream().map(Move::partition).toList());
    PartitionLists.Copier<List<Move>> withPagedIn =
        (_, queue, page) -> {
          // A page lacks the partitions now in memory, so add those that came since the last page.
          var pagedIn = queue.partitions.values().stream().filter(one -> !seen.contains(one.id));
          var moves = movesOf(Stream.concat(page.stream(), pagedIn), key.group(), since);
          seen.clear();
          seen.addAll(queue.partitionsById.keySet());
          return moves;
        };
    return new PartitionLists(calls, key.tenant(), key.queue())
        .pagesWithout(survey.skipped, Position.before(since), withPagedIn)
        .anyMatch(moves -> goesBack(moves, starts(moves, offsets)));
  }

  /** The next offset to deliver after the seek, by partition id; reads it where it is unknown. */
  private static Map<Long, Long> starts(
      List<Move> moves, Function<long[], Map<Long, Long>> offsets) {
    var starts = new HashMap<Long, Long>();
    moves.forEach(move -> starts.put(move.partition, move.start));
    moves.stream()
        .filter(Move::needsRead)
        .gather(Gatherers.windowFixed(PARTITIONS_PER_MOVE))
        .map(some -> some.stream().mapToLong(Move::partition).toArray())
        .forEach(ids -> starts.putAll(offsets.apply(ids)));
    return starts;
  }

  /** Sweeps, moves and backfills, given each partition's next offset; counts those that exist. */
  public int move(CursorKey key, long queueId, Map<Long, Long> starts, Seek seek, int groupsMax) {
    int moved = moveCursors(key, queueId, starts, seek, groupsMax);
    backfill(key, seek);
    return moved;
  }

  private int moveCursors(
      CursorKey key, long queueId, Map<Long, Long> starts, Seek seek, int groupsMax) {
    var tenant = key.tenant();
    Function<Partition, Long> committed =
        found -> starts.containsKey(found.id) ? starts.get(found.id) - 1 : null;
    Function<Queue, List<SweptCursor>> toSweep =
        queue ->
            Stream.concat(
                    DeferredSweep.cursorsToSweep(queue, key.group(), committed, seek).stream(),
                    pagedOutSince(queue, key.group(), starts, seek))
                .toList();
    var _ = sweepDeferred(tenant, key.queue(), toSweep, seek, Long.MAX_VALUE);
    var all = List.copyOf(starts.entrySet());
    int moved = 0;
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
      // A message that awaits redelivery may have left memory between the sweep and the move, and
      // so missed both. The arguments null and 0 limit this second sweep to such messages.
      toSweep = queue -> DeferredSweep.cursorsToSweep(queue, key.group(), committed, null);
      var _ = sweepDeferred(tenant, key.queue(), toSweep, seek, 0);
    }
    return moved;
  }

  /** The cursors paged out since the survey. A seek to the end needs no sweep of them. */
  private static Stream<SweptCursor> pagedOutSince(
      Queue queue, String group, Map<Long, Long> starts, Seek seek) {
    if (!seek.isByTime() || !queue.pagedOut().hasDeferred()) {
      return Stream.empty();
    }
    return starts.keySet().stream()
        .filter(id -> !queue.partitionsById.containsKey(id))
        .map(id -> new SweptCursor(group, new PartitionId(queue.id, id), starts.get(id) - 1));
  }

  private void backfill(CursorKey key, Seek seek) {
    if (!seek.isByTime()) {
      return;
    }
    WriterTask.Steps<Boolean> steps =
        (writer, command) ->
            writer.groupAdmin.backfill(key, seek.sinceMicros(), () -> command.finish(true));
    var used = GroupCalls.partitionOf(key);
    var _ = calls.run(key.tenant(), () -> new WriterTask<>(key.tenant(), steps).using(used));
  }

  /**
   * Sweeps the deferred messages below the offset {@code end}, in one commit for each {@link
   * DeferredSweep}. Returns, for a purge, how many of the deleted ones existed only as copies.
   */
  public long sweepDeferred(
      UUID tenant, String queue, Function<Queue, List<SweptCursor>> toSweep, Seek seek, long end) {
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
      // Several groups may have copies of the same messages, so only the largest count is taken.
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
   * @param readsPart the group does not read every paged-out partition, so no record can move it
   * @param skipped the paged-out partitions that {@code goesBackInPagedOut} need not read, since an
   *     earlier seek shows that they can't go back; null if no such search is needed at all
   */
  private record Survey(
      long queueId,
      List<Move> moves,
      int pagedOut,
      boolean readsPart,
      PagedRows.Summable skipped) {}

  private static Survey survey(WriterParts writer, CursorKey key, long since) {
    var queue = writer.directory.find(key.tenant(), key.queue());
    if (queue == null) {
      return new Survey(0, List.of(), 0, false, null);
    }
    boolean isWholeQueue = key.partition() == null;
    var group = queue.groups.get(key.group());
    // The direction is irrelevant where leases cover ranges (spans): cursors go either way there.
    boolean needsSearch =
        isWholeQueue
            && queue.optionsOf(key.group()).delivery() != SPAN
            && PagedQueue.of(queue).mayHavePassed(group, since);
    var partitions = queue.partitionsNamed(key.partition());
    boolean isByName = isWholeQueue && group != null && group.popsByName();
    return new Survey(
        queue.id,
        movesOf(isByName ? readBy(key.group(), partitions) : partitions, key.group(), since),
        isWholeQueue ? pagedOutToMove(queue, key.group()) : 0,
        readsPart(queue, key.group()),
        needsSearch ? PagedQueue.of(queue).notPassed(group, since) : null);
  }

  private static int pagedOutToMove(Queue queue, String groupName) {
    var group = queue.groups.get(groupName);
    return group != null && group.popsByName()
        ? (int) queue.pagedOut().totals().readBy(group).partitions()
        : queue.partitionCount() - queue.partitions.size();
  }

  private static boolean readsPart(Queue queue, String group) {
    return queue != null
        && pagedOutToMove(queue, group) < queue.partitionCount() - queue.partitions.size();
  }

  private static List<Move> movesOf(Stream<Partition> partitions, String group, long since) {
    return partitions.map(one -> moveOf(one, one.cursor(group), since)).toList();
  }

  private static Move moveOf(Partition one, GroupCursor cursor, long since) {
    // The times of the newest and the oldest message often spare the read. They cover only stored
    // (sealed) segments, and not the open one, which gathers the pushes of the current commit.
    boolean skipsAll =
        since == Long.MAX_VALUE || (!one.hasOpenSegment() && since > one.newestAtMicros());
    boolean readsAll = one.firstOffset() < one.sealedEnd() && since <= one.oldestAtMicros();
    long passed = cursor == null ? -1 : cursor.status().passedByPops();
    long start = readsAll ? one.firstOffset() : one.nextOffset();
    return new Move(one.id, passed, start, !skipsAll && !readsAll);
  }
}
