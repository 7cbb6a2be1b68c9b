package dev.queencell.broker.writer;

import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.GroupCommands.QueueBacklog;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.RecountingException;
import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.TenantSummary;
import dev.queencell.broker.writer.admin.DeferredSweep;
import dev.queencell.broker.writer.admin.GroupStates;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.inbox.PartitionNames;
import dev.queencell.broker.writer.state.Partition;
import dev.queencell.broker.writer.state.Seek;
import dev.queencell.platform.HttpProblem;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The commands on consumer groups: list, resubscribe, seek, delete, and getting past one message.
 * Another tenant's group or queue counts as missing. Thread-safe; throws like {@link Engine}.
 */
public record GroupCalls(WriterCalls calls) {
  /** A seek over more partitions, or over many open messages, is several commits. */
  private static final int PARTITIONS_PER_MOVE = 1_000;

  /** A seek must not take effect after its client has timed out. */
  private static final long SEARCH_NANOS_MAX = 20_000_000_000L;

  /**
   * A tenant's groups, once for each queue that they read, ordered by name and queue. Groups times
   * partitions can be millions of cursors, so the writer copies them in short steps, as the stream
   * is read. Each list is one step, and the steps are long work of the tenant.
   *
   * @param name null for all
   */
  public Stream<List<GroupState>> list(UUID tenant, String name) {
    return calls.onWriter(tenant, writer -> writer.groupStates.steps(tenant, name)).stream()
        .map(names -> copy(tenant, names));
  }

  /**
   * Refuses while the backlog of a tenant's groups of one name, or for null of any, is recounted.
   */
  public void requireExact(UUID tenant, String name) {
    var recountEnd =
        calls.onWriter(
            tenant,
            writer ->
                writer
                    .directory
                    .groupsOf(tenant, name)
                    .map(group -> group.queue.pagedOut.recounts.end(group))
                    .filter(Objects::nonNull)
                    .findAny());
    if (recountEnd.isPresent()) {
      throw new RecountingException(recountEnd.get());
    }
  }

  /** The recounts that a change of a group may have started: on a queue, or for null on any. */
  public List<Future<Void>> recountEnds(UUID tenant, String queue) {
    return calls.onWriter(
        tenant,
        writer ->
            writer.directory.queuesOf(tenant).stream()
                .filter(one -> queue == null || one.key.name().equals(queue))
                .map(one -> one.pagedOut.recounts.end())
                .filter(Objects::nonNull)
                .toList());
  }

  /** A group once for each page of the partitions that a filter chooses, with its cursors there. */
  public Stream<List<GroupState>> pages(
      UUID tenant, String group, String queue, PartitionFilter filter) {
    return new PartitionLists(calls, tenant, queue).of(filter, group, stateOf(group));
  }

  /** The same for the paged-out partitions, from the first in which the group may lag. */
  public Stream<List<GroupState>> pagedOutBacklog(UUID tenant, String group, String queue) {
    var after =
        calls.onQueue(tenant, queue, found -> found.pagedOut.backlogAfter(found.groups.get(group)));
    return new PartitionLists(calls, tenant, queue)
        .pages(Order.LAST_WRITE, after.orElse(Position.END), stateOf(group));
  }

  private static PartitionLists.Copier<List<GroupState>> stateOf(String name) {
    return (writer, queue, page) ->
        Stream.ofNullable(queue.groups.get(name))
            .map(group -> writer.groupStates.in(group, page))
            .toList();
  }

  private static Consumer<PartitionNames> partitionOf(CursorKey key) {
    return names -> names.add(key.queue(), key.partition());
  }

  private List<GroupState> copy(UUID tenant, List<GroupStates.Name> names) {
    var pace = calls.shares().pace;
    LockSupport.parkNanos(pace.waitNanos(tenant));
    return calls.onWriter(
        tenant,
        writer -> {
          long beginNanos = writer.clock.nanoTime();
          var states = writer.groupStates.of(tenant, names);
          pace.charge(tenant, writer.clock.nanoTime() - beginNanos);
          return states;
        });
  }

  /**
   * The backlogs of all tenants, for the metrics page.
   *
   * @param all lists every group
   */
  public static ListedBacklogs listedBacklogs(Term term, boolean all) {
    return term.call(null, writer -> writer.backlogs.list(all));
  }

  /** Notes the codes of some tenants' plans, which label their backlogs. */
  public void notePlans(Map<UUID, String> codes) {
    if (!codes.isEmpty()) {
      calls.tell(null, writer -> codes.forEach(writer.tenants::namePlan));
    }
  }

  /**
   * Gives the backlog of every queue in memory to a consumer, on the caller's thread. The writer
   * counts in short steps, and serves requests between them.
   */
  public static void forEachBacklog(Term term, Consumer<QueueBacklog> consumer) {
    var queues = term.call(null, writer -> List.copyOf(writer.directory.queues()));
    for (int done = 0; done < queues.size(); ) {
      var rest = queues.subList(done, queues.size());
      var step = term.call(null, writer -> writer.groupStates.step(rest));
      step.forEach(consumer);
      done += step.size();
    }
  }

  /** The summaries of the tenants whose queues are not in memory. Does not wait for the writer. */
  public static Map<UUID, TenantSummary> summaries(Term term) {
    return term.tenants.summariesById();
  }

  /**
   * The backlog of an unloaded tenant as if it were one queue; empty if memory has only its
   * summary.
   */
  public static Optional<QueueBacklog> copiedBacklog(
      Term term, UUID tenant, TenantSummary summary) {
    var now = term.timeline().instant(term.nowMicros());
    long deadLetters = summary.deadLetters().count();
    return term.parts
        .backlogs
        .copiedGroups(tenant, summary.lag(), now)
        .map(groups -> new QueueBacklog(tenant, summary.pending(), deadLetters, groups));
  }

  /**
   * Files a cursor's first message as a dead letter, also in a queue that keeps none by itself, and
   * ends the partition's lease. A conflating group delivers its newest message, so there every
   * pending offset is accepted, and completes the offsets below it.
   */
  public Outcome deadLetter(CursorKey key, long offset, String cause) {
    var lookup = new DeadLetterFiling.Lookup();
    WriterTask.Steps<Outcome> steps =
        (writer, work) -> writer.groupAdmin.deadLetter(key, offset, cause, lookup, work);
    return WriterCalls.joined(
        calls.submit(
            key.tenant(), () -> new WriterTask<>(key.tenant(), steps).using(partitionOf(key))));
  }

  /**
   * Ends a lease without counting a failure; its messages are delivered again at once.
   *
   * @param leaseId null for whichever lease there is
   */
  public Outcome endLease(CursorKey key, UUID leaseId) {
    return calls.onPartitions(
        key.tenant(), partitionOf(key), writer -> writer.groupAdmin.endLease(key, leaseId));
  }

  /**
   * Changes since when a group wants messages, on every queue that it subscribed to. Its cursors
   * stay where they are.
   *
   * @return the number of queues
   */
  public int resubscribe(UUID tenant, String name, Instant from) {
    return calls.onWriter(tenant, writer -> writer.groupAdmin.resubscribe(tenant, name, from));
  }

  /**
   * Moves a group's cursors: live leases end, and what follows the new position is delivered again.
   * The offsets of an instant are read on the caller's thread.
   *
   * @param key with a null partition for the whole queue
   * @param from the first message written since then is the next; null: the partition's end
   * @param groupsMax refuses a seek that would make a group beyond so many
   * @return the number of partitions; 0 when the queue or the partition is missing
   */
  public int seek(CursorKey key, Instant from, int groupsMax) {
    long since = from == null ? Long.MAX_VALUE : Cursors.micros(from, calls.timeline());
    return seek(
        key,
        since,
        groupsMax,
        ids -> calls.readSegments(reader -> reader.firstOffsetsSince(ids, since)));
  }

  /** The same with a function that reads the first offsets of partitions since that time. */
  int seek(CursorKey key, long since, int groupsMax, Function<long[], Map<Long, Long>> offsets) {
    var tenant = key.tenant();
    var found = calls.onPartitions(tenant, partitionOf(key), writer -> survey(writer, key, since));
    var starts = starts(found.ends, since, offsets);
    var seek =
        new Seek(
            since,
            goesBack(found.ends, starts)
                || (found.skipped != null && goesBackInPagedOut(key, since, found, offsets)));
    if (found.pagedOut == 0) {
      return move(key, found.queueId, starts, seek, groupsMax);
    }
    // Partitions may have come or left since. Those in memory at this instant are moved one by one.
    var rest =
        calls.onWriter(
            tenant,
            writer ->
                writer.groupAdmin.movePagedOut(key, seek, groupsMax)
                    ? survey(writer, key, since)
                    : null);
    if (rest == null) {
      throw GroupCommands.tooManyGroups(groupsMax);
    }
    return rest.pagedOut
        + move(key, rest.queueId, starts(rest.ends, since, offsets), seek, groupsMax);
  }

  private static boolean goesBack(List<Ends> ends, Map<Long, Long> starts) {
    return ends.stream().anyMatch(end -> starts.get(end.partition) <= end.passed);
  }

  /**
   * Searches the paged-out partitions for a message since a time that the group has passed. For a
   * seek back, the first page usually has one.
   */
  private boolean goesBackInPagedOut(
      CursorKey key, long since, Survey found, Function<long[], Map<Long, Long>> offsets) {
    long deadlineNanos = calls.clock.nanoTime() + SEARCH_NANOS_MAX;
    var seen =
        found.ends.stream().map(Ends::partition).collect(Collectors.toCollection(HashSet::new));
    PartitionLists.Copier<List<Ends>> withPagedIn =
        (_, queue, page) -> {
          // No page has a partition that was paged in during the search.
          var pagedIn = queue.partitions.values().stream().filter(one -> !seen.contains(one.id));
          var ends = endsOf(Stream.concat(page.stream(), pagedIn), key.group());
          seen.clear();
          seen.addAll(queue.partitionsById.keySet());
          return ends;
        };
    var pages =
        new PartitionLists(calls, key.tenant(), key.queue())
            .pagesWithout(found.skipped, Position.before(since), withPagedIn)
            .iterator();
    while (pages.hasNext()) {
      var ends = pages.next();
      if (goesBack(ends, starts(ends, since, offsets))) {
        return true;
      }
      if (calls.clock.nanoTime() - deadlineNanos >= 0) {
        throw new HttpProblem(
            409,
            "the group is replaying too many partitions to tell whether this seek goes forward;"
                + " nothing was done. To skip messages, seek to the end and then to the timestamp",
            "seek_undecided");
      }
    }
    return false;
  }

  private static Map<Long, Long> starts(
      List<Ends> ends, long since, Function<long[], Map<Long, Long>> offsets) {
    var starts = new HashMap<Long, Long>();
    ends.forEach(end -> starts.put(end.partition, end.next));
    if (since != Long.MAX_VALUE) {
      ends.stream()
          .gather(Gatherers.windowFixed(PARTITIONS_PER_MOVE))
          .forEach(
              some ->
                  starts.putAll(offsets.apply(some.stream().mapToLong(Ends::partition).toArray())));
    }
    return starts;
  }

  /** The steps of a seek, given the next offset to deliver for each partition's number. */
  int move(CursorKey key, long queueId, Map<Long, Long> starts, Seek seek, int groupsMax) {
    var tenant = key.tenant();
    Function<Partition, Long> committed =
        found -> starts.containsKey(found.id) ? starts.get(found.id) - 1 : null;
    var _ = sweepDeferred(tenant, key.queue(), key.group(), committed, seek, Long.MAX_VALUE);
    var all = List.copyOf(starts.entrySet());
    int moved = 0;
    // Some partitions at a time, so that others are served between.
    for (int done = 0; done < all.size(); ) {
      var some = all.subList(done, Math.min(all.size(), done + PARTITIONS_PER_MOVE));
      var step =
          calls.onPartitions(
              tenant,
              names -> some.forEach(start -> names.add(new PartitionId(queueId, start.getKey()))),
              writer -> writer.groupAdmin.move(key, some, seek, groupsMax));
      if (step == null) {
        throw GroupCommands.tooManyGroups(groupsMax);
      }
      done += step.taken();
      moved += step.found();
    }
    if (seek.isByTime()) {
      // Messages that were shelved since the first sweep have escaped both it and the move.
      var _ = sweepDeferred(tenant, key.queue(), key.group(), committed, seek, 0);
      var _ =
          calls.<Boolean>inSteps(
              tenant,
              (writer, work) ->
                  writer.groupAdmin.backfill(key, seek.sinceMicros(), () -> work.finish(true)));
    }
    return moved;
  }

  /**
   * Ends deferred messages before a seek or a purge, in one commit for each {@link DeferredSweep}.
   *
   * @param end sweeps the deferred messages below this offset
   * @return the messages that are gone by this, since only their copies were stored
   */
  long sweepDeferred(
      UUID tenant,
      String queue,
      String group,
      Function<Partition, Long> committed,
      Seek seek,
      long end) {
    var targets =
        calls.onQueue(tenant, queue, found -> DeferredSweep.targets(found, group, committed));
    var copies = new HashMap<Long, Long>();
    for (var target : targets.orElse(List.of())) {
      long ofCursor = 0;
      long below = end;
      do {
        long from = below;
        var step =
            WriterCalls.joined(
                calls.submit(tenant, () -> new DeferredSweep(tenant, target, seek, from)));
        below = step.below();
        ofCursor += step.copies();
      } while (below > 0);
      copies.merge(target.partitionId(), ofCursor, Math::max);
    }
    return copies.values().stream().mapToLong(Long::longValue).sum();
  }

  /** A partition's next offset at one moment, and the last one that a group has had. */
  private record Ends(long partition, long next, long passed) {}

  /**
   * The partitions of a seek: those in memory, and the number of the others.
   *
   * @param skipped what a search for the seek's direction may skip; null if no search is needed
   */
  private record Survey(long queueId, List<Ends> ends, int pagedOut, PagedRows.Summable skipped) {}

  private static Survey survey(WriterParts writer, CursorKey key, long since) {
    var queue = writer.directory.find(key.tenant(), key.queue());
    if (queue == null) {
      return new Survey(0, List.of(), 0, null);
    }
    boolean isWhole = key.partition() == null;
    var partitions =
        isWhole
            ? queue.partitions.values().stream()
            : Stream.ofNullable(queue.partitions.get(key.partition()));
    var group = queue.groups.get(key.group());
    // A cursor that leases spans goes to the seek's time in either direction.
    boolean needsSearch =
        isWhole && !queue.options.leasesSpans() && queue.pagedOut.mayHavePassed(group, since);
    return new Survey(
        queue.id,
        endsOf(partitions, key.group()),
        isWhole ? queue.partitionCount() - queue.partitions.size() : 0,
        needsSearch ? queue.pagedOut.notPassed(group, since) : null);
  }

  private static List<Ends> endsOf(Stream<Partition> partitions, String group) {
    return partitions
        .map(
            one -> {
              var cursor = one.cursor(group);
              return new Ends(one.id, one.nextOffset, cursor == null ? -1 : cursor.passedByPops());
            })
        .toList();
  }

  /**
   * Removes a group's cursors, and so ends its leases and waiting pops. Its next pop is a first
   * one. Messages that only this group holds are requeued first.
   *
   * @param queue null: on all queues
   * @param deleteMetadata removes its subscriptions too; else they decide where it starts anew
   * @return the number of cursors
   */
  public int delete(UUID tenant, String name, String queue, boolean deleteMetadata) {
    while (true) {
      var deleted =
          calls.onWriter(
              tenant,
              writer -> {
                // What was decided before is committed first: a group's row must be there to go.
                writer.committer.flush();
                return writer.groupAdmin.delete(tenant, name, queue, deleteMetadata);
              });
      if (deleted.isPresent()) {
        return deleted.getAsInt();
      }
      var _ =
          calls.<Boolean>inSteps(
              tenant,
              (writer, work) ->
                  writer
                      .newRequeue(() -> work.finish(true))
                      .start(writer.groupAdmin.named(tenant, name, queue)));
    }
  }
}
