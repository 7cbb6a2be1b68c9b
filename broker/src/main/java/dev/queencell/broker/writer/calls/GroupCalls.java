package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.GroupCommands.QueueBacklog;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.store.PagedRows.Order;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.TenantSummary;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.admin.GroupStates;
import dev.queencell.broker.writer.admin.GroupStates.Detail;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.inbox.Command.PartitionNames;
import dev.queencell.broker.writer.queue.QueueTotals;
import dev.queencell.broker.writer.targets.TargetAdmin;
import dev.queencell.platform.HttpProblem;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Lets request threads list, resubscribe, seek and delete consumer groups, and skip a stuck
 * message. Another tenant's group or queue counts as missing. Thread-safe; throws like {@link
 * Engine}.
 */
public record GroupCalls(WriterCalls calls) {
  /**
   * A tenant's groups of a name (null: all), once for each queue that they read, ordered by name
   * and queue. Groups times partitions can be millions of cursors, so the writer copies them in
   * short steps, as the stream is read. Each list is one step, and is charged to the tenant's pace
   * for background work.
   */
  public Stream<List<GroupState>> list(UUID tenant, String name) {
    return list(tenant, name, Detail.ALL_CURSORS);
  }

  /** The same with only as many lagging cursors as it takes to judge them. */
  public Stream<List<GroupState>> listBacklogs(UUID tenant, String name) {
    return list(tenant, name, Detail.BACKLOG);
  }

  private Stream<List<GroupState>> list(UUID tenant, String name, Detail detail) {
    return calls.onWriter(tenant, writer -> writer.groupStates.steps(tenant, name, detail)).stream()
        .map(names -> copy(tenant, names, detail));
  }

  /** A group once for each page of the partitions that a filter chooses, with its cursors there. */
  public Stream<List<GroupState>> pages(
      UUID tenant, String group, String queue, PartitionFilter filter) {
    return new PartitionLists(calls, tenant, queue).of(filter, group, stateOf(group));
  }

  /** The same for the paged-out partitions, from the first in which the group may lag. */
  public Stream<List<GroupState>> pagedOutBacklog(UUID tenant, String group, String queue) {
    var after =
        calls.onQueue(
            tenant, queue, found -> found.pagedOut().backlogAfter(found.groups.get(group)));
    return new PartitionLists(calls, tenant, queue)
        .pages(Order.LAST_WRITE, after.orElse(Position.END), stateOf(group));
  }

  private static PartitionLists.Copier<List<GroupState>> stateOf(String name) {
    return (writer, queue, page) ->
        Stream.ofNullable(queue.groups.get(name))
            .map(group -> writer.groupStates.in(group, page))
            .toList();
  }

  static Consumer<PartitionNames> partitionOf(CursorKey key) {
    return names -> names.add(key.queue(), key.partition());
  }

  private List<GroupState> copy(UUID tenant, List<GroupStates.Name> names, Detail detail) {
    var pace = calls.shares().pace;
    LockSupport.parkNanos(pace.waitNanos(tenant));
    return calls.onWriter(
        tenant,
        writer -> {
          long beginNanos = writer.clock.nanoTime();
          var states = writer.groupStates.of(tenant, names, detail);
          pace.charge(tenant, writer.clock.nanoTime() - beginNanos);
          return states;
        });
  }

  /** For the metrics page. */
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

  /** An unloaded tenant's backlog as if it were one queue; empty without copies of its groups. */
  public static Optional<QueueBacklog> copiedBacklog(
      Term term, UUID tenant, TenantSummary summary) {
    var now = term.wallTime();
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
        (writer, command) -> writer.groupAdmin.deadLetter(key, offset, cause, lookup, command);
    return calls.run(
        key.tenant(), () -> new WriterTask<>(key.tenant(), steps).using(partitionOf(key)));
  }

  /** Ends a lease, or for null any, without counting a failure; its messages are due at once. */
  public Outcome endLease(CursorKey key, UUID leaseId) {
    return calls.onPartitions(
        key.tenant(), partitionOf(key), writer -> writer.groupAdmin.endLease(key, leaseId));
  }

  /** Changes since when a group wants messages; returns on how many queues. Moves no cursor. */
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
    long since = from == null ? Long.MAX_VALUE : Subscriptions.micros(from, calls.timeline());
    Function<long[], Map<Long, Long>> offsets =
        ids -> calls.readSegments(reader -> reader.firstOffsetsSince(ids, since));
    return new Seeks(calls).seek(key, since, groupsMax, offsets);
  }

  /**
   * Removes a group's cursors, and so ends its leases and waiting pops. Its next pop is a first
   * one. Messages that only this group holds are requeued first.
   *
   * @param queue null: on all queues
   * @param deleteMetadata removes its subscriptions too; else they decide where it starts anew
   * @return the number of cursors
   * @throws HttpProblem 409 if a queue's target reads as this group; nothing is deleted
   */
  public int delete(UUID tenant, String name, String queue, boolean deleteMetadata) {
    var wait = new BackgroundWait(calls, tenant);
    while (true) {
      var attempt = tryToDelete(tenant, name, queue, deleteMetadata);
      if (attempt.refusal != null) {
        throw attempt.refusal;
      }
      if (attempt.deleted.isPresent()) {
        attempt.counting.forEach(wait::untilCounted);
        return attempt.deleted.getAsInt();
      }

      var _ =
          calls.<Boolean>inSteps(
              tenant,
              (writer, command) ->
                  writer.handover.requeue(
                      writer.groupAdmin.beginDeletion(tenant, name, queue, deleteMetadata),
                      () -> command.finish(true)));
    }
  }

  /**
   * The result of one attempt to delete a consumer group.
   *
   * @param deleted empty if its messages must be requeued first
   * @param counting the group's queues whose totals are being recounted
   * @param refusal why the group stays; or null
   */
  private record Attempt(OptionalInt deleted, List<String> counting, HttpProblem refusal) {}

  private Attempt tryToDelete(UUID tenant, String name, String queue, boolean deleteMetadata) {
    WriterTask.Body<Attempt> body =
        writer -> {
          // What was decided before is committed first: a group's row must be there to go.
          writer.committer.flush();
          var groups = writer.groupAdmin.named(tenant, name, queue);
          var refusal = TargetAdmin.refusalToDelete(groups);
          if (refusal != null) {
            return new Attempt(OptionalInt.empty(), List.of(), refusal);
          }
          var deleted = writer.groupAdmin.delete(tenant, name, queue, deleteMetadata);
          var counting =
              groups.stream()
                  .map(group -> group.queue)
                  .filter(one -> new QueueTotals(one).isCounting());
          return new Attempt(deleted, counting.map(one -> one.key.name()).toList(), null);
        };
    return calls.run(tenant, () -> WriterTask.of(tenant, body).flushing());
  }
}
