package dev.queencell.broker.writer.jobs;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.Handover;
import dev.queencell.broker.writer.paging.BuiltPartition;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.paging.PartitionWalk;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.DueTimes;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the partitions with messages that survive only as copies in a group's rows, and has a
 * {@link PartitionWalk} visit them. When a group subscribes or seeks in the past, a {@link
 * Backfill} gives it such messages. Before a group is deleted, a {@link Requeue} saves its own.
 *
 * <p>The walk reads paged-out partitions only if the queue's totals say that they may matter.
 */
public record JobHandover(
    OpenCommit commit,
    ColdReader reader,
    OpenBudget budget,
    WriterClock clock,
    Cursors cursors,
    Appends appends,
    DeadLetterFiling deadLetters)
    implements Handover {
  /** Plans a subscription's backfill; {@code isFirstTry} unless its seeding was interrupted. */
  @Override
  public Plan planBackfill(Group group, boolean isFirstTry) {
    var queue = group.queue;
    long sinceMicros = group.startMicros();
    var unplaced = // On the first try, a cursor from a seek or a pop by name has had its backfill.
        queue.partitions.values().stream().filter(one -> !isFirstTry || one.cursor(group) == null);
    var walk =
        walk(
            group,
            group.delivery() == SPAN ? Stream.empty() : unplaced, // Spans have no copies.
            one -> needsBackfill(group, one) || Backfill.inherits(one.cursor(group)));
    if (mayHavePagedSources(group, sinceMicros) || (group.inherits() && group.defersJobs())) {
      long placedEpoch = PagedQueue.of(queue).lastPlacedEpoch(group);
      Predicate<Partition> hadCursorBefore =
          one ->
              BuiltPartition.rowOf(one).epoch() < placedEpoch
                  || (one.cursor(group) != null && one.cursor(group).stored().hasRow());
      walk.addPagedOut(one ->
          !(isFirstTry && hadCursorBefore.test(one))
              && (needsBackfillSince(group, one, sinceMicros)
                  || (group.options().defersJobsIn(one.name)
                      && new DueTimes(one).hasOrphanedJobs(commit.timeline()))));
    }
    return new Plan() {
      @Override
      public boolean isEmpty() {
        return walk.isEmpty();
      }

      @Override
      public void run(long fromMicros, Runnable then) {
        backfill(walk, fromMicros, then);
      }

      @Override
      public void close() {
        walk.close();
      }
    };
  }

  @Override
  public boolean needsBackfill(Group group, Partition partition) {
    return group.queue.hasCopies()
        && group.delivery() != SPAN
        && Backfill.sources(group, partition).findAny().isPresent();
  }

  private boolean needsBackfillSince(Group group, Partition partition, long sinceMicros) {
    return partition.newestAtMicros() >= sinceMicros && needsBackfill(group, partition);
  }

  private static boolean mayHavePagedSources(Group group, long sinceMicros) {
    var paged = group.queue.pagedOut();
    return paged.totals().outliving() > 0
        && group.delivery() != SPAN
        && sinceMicros <= paged.newestMicros()
        && group.queue.groups.values().stream()
            .anyMatch(other -> other != group && paged.hasDeferred(other));
  }

  @Override
  public void backfill(Group group, String partition, long sinceMicros, Runnable then) {
    Predicate<Partition> isWanted = one -> needsBackfillSince(group, one, sinceMicros);
    var walk = walk(group, group.queue.partitionsNamed(partition).filter(isWanted), isWanted);
    boolean isWholeQueue = partition == null;
    if (isWholeQueue && mayHavePagedSources(group, sinceMicros)) {
      walk.addPagedOut(_ -> true);
    }
    backfill(walk, sinceMicros, then);
  }

  private void backfill(PartitionWalk walk, long sinceMicros, Runnable then) {
    PartitionWalk.Turn turn =
        (partition, skippedUntilMicros, done) -> {
          Consumer<Boolean> end =
              hadCapacity -> {
                if (!hadCapacity || walk.group.isBeingDeleted()) {
                  walk.cancel();
                }
                done.run();
              };
          if (cursors.findOrAddCursor(partition, walk.group.name) instanceof MessageCursor target) {
            new Backfill(
                    commit, reader, budget, clock, target, sinceMicros, skippedUntilMicros, end)
                .step();
          } else {
            done.run();
          }
        };
    walk.run(turn, /* onProgress= */ () -> {}, then);
  }

  @Override
  public boolean needsRequeue(Group group) {
    return holdsCopies(group);
  }

  /** Whether a group may have copies that no requeue has seen yet. */
  static boolean holdsCopies(Group group) {
    return !(group.isBeingDeleted() && group.deletion().requeued())
        && (withCopies(group).findAny().isPresent() || mayHavePagedCopies(group));
  }

  private static Stream<Partition> withCopies(Group group) {
    return group.queue.copyBytes() == 0
        ? Stream.empty()
        : group.queue.partitions.values().stream().filter(one -> Requeue.hasCopies(group, one));
  }

  private static boolean mayHavePagedCopies(Group group) {
    // Copies matter if segments are gone, or may go because the remaining groups have skipped them.
    var paged = group.queue.pagedOut();
    return paged.hasDeferred(group)
        && (paged.totals().outliving() > 0 || group.queue.groups.size() > 1);
  }

  @Override
  public void requeue(List<Group> groups, Runnable then) {
    new Requeue(commit, reader, appends, deadLetters).start(groups, then);
  }

  /** A walk over the partitions with a group's copies; the filter is for the paged-out ones. */
  static PartitionWalk walkOfCopies(Group group, Predicate<Partition> isWorthReading) {
    var walk = walk(group, withCopies(group), one -> Requeue.hasCopies(group, one));
    if (mayHavePagedCopies(group)) {
      walk.addPagedOut(isWorthReading);
    }
    return walk;
  }

  /**
   * If a queue's last group is deleted now, the next one gets the messages written since this time,
   * and the older jobs not due by then; 0 if there is nothing to inherit. A retried deletion keeps
   * the time of its first try, so that the next group also gets what that try has requeued.
   */
  @Override
  public long orphanedAtMicros(Group last) {
    if (last.isBeingDeleted()) {
      return firstTryMicros(last, last.deletion().startedAtMicros);
    }
    boolean hasPagedOutBacklog = !last.queue.pagedOut().backlogAfter(last).isEnd();
    boolean hasBacklog =
        last.unreadPartitions() > 0
            || hasPagedOutBacklog
            || last.cursors().stream().anyMatch(GroupCursor::hasPending);
    boolean mayHaveJobs = last.defersJobs() && !last.queue.isSqs();
    return hasBacklog // Only jobs and copies are inherited.
        ? firstTryMicros(last, mayHaveJobs || holdsCopies(last) ? commit.nowMicros() : 0)
        : 0;
  }

  /** When an unfinished deletion of a queue's last group began; without one, the given time. */
  private static long firstTryMicros(Group last, long otherwiseMicros) {
    return last.hasOrphaned() ? last.queue.options().orphanedAtMicros() : otherwiseMicros;
  }

  private static PartitionWalk walk(
      Group group, Stream<Partition> inMemory, Predicate<Partition> isWanted) {
    return new PartitionWalk(group, inMemory, isWanted, JobHandover::work);
  }

  /**
   * Estimates a visit's cost in messages plus KiB, so that small partitions can share a commit. An
   * open message that is not deferred has no known size, so it counts as huge.
   */
  private static long work(Partition partition) {
    long work = partition.messagesInLog() + partition.deferredBytes() / 1_024;
    for (var cursor : partition.cursors()) {
      int deferred = cursor instanceof MessageCursor messages ? messages.deferred.count : 0;
      work += deferred < cursor.openCount() ? Integer.MAX_VALUE : deferred;
    }
    return work;
  }
}
