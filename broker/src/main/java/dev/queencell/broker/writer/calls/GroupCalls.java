package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.GroupCommands.QueueBacklog;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.TenantSummary;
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
   * and queue. They can have millions of cursors, so the writer copies one list in each step, as
   * the stream is read.
   */
  public Stream<List<GroupState>> list(UUID tenant, String name) {
    return list(tenant, name, Detail.ALL_CURSORS);
  }

  /** The same with only lagging cursors, or a sample of them; the groups' totals stay exact. */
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

  /** The same for the paged-out partitions by last write, from the first where it may lag. */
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
    var writerTime = calls.shares().pace;
    LockSupport.parkNanos(writerTime.waitNanos(tenant));
    return calls.onWriter(
        tenant,
        writer -> {
          long beginNanos = writer.clock.nanoTime();
          var states = writer.groupStates.of(tenant, names, detail);
          writerTime.charge(tenant, writer.clock.nanoTime() - beginNanos);
          return states;
        });
  }

  /** The most urgent backlogs of all tenants, or {@code all} of them, for the metrics page. */
  public static ListedBacklogs listedBacklogs(Term term, boolean all) {
    return term.call(null, writer -> writer.backlogs.list(all));
  }

  /** Notes the codes of some tenants' plans, which label their backlogs. */
  public void notePlans(Map<UUID, String> codes) {
    if (!codes.isEmpty()) {
      calls.tell(null, writer -> codes.forEach(writer.tenants::namePlan));
    }
  }

  /** Gives a consumer, on the caller's thread, each loaded queue's backlog, counted in steps. */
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

  /** An unloaded tenant's backlog as one queue; empty unless its lagging groups are all cached. */
  public static Optional<QueueBacklog> copiedBacklog(
      Term term, UUID tenant, TenantSummary summary) {
    var copies = term.parts.backlogs.copiedGroups(tenant, summary.lag(), term.wallTime());
    long deadLetters = summary.deadLetters().count();
    return copies.map(groups -> new QueueBacklog(tenant, summary.pending(), deadLetters, groups));
  }

  /**
   * Files a cursor's first message as a dead letter, also in a queue that keeps none by itself, and
   * ends the partition's lease. A conflating group delivers its newest message, so there every
   * pending offset is accepted, and completes the offsets below it.
   */
  public Outcome deadLetter(CursorKey key, long offset, String cause) {
    var keptOverReruns = new DeadLetterFiling.Lookup();
    WriterTask.Steps<Outcome> steps =
        (writer, command) ->
            writer.groupAdmin.deadLetter(key, offset, cause, keptOverReruns, command);
    return calls.run(
        key.tenant(), () -> new WriterTask<>(key.tenant(), steps).using(partitionOf(key)));
  }

  /** Ends a lease, or for null any, without counting a failure; its messages are due at once. */
  public Outcome endLease(CursorKey key, UUID leaseId) {
    return calls.onPartitions(
        key.tenant(), partitionOf(key), writer -> writer.groupAdmin.endLease(key, leaseId));
  }

  /** Changes the start time of a group's subscriptions, and counts them. Moves no cursor. */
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
   * one. Messages that survive only as this group's copies are first requeued. That takes many
   * commits, after which the deletion is tried again.
   *
   * @param queue null: on all queues
   * @param deleteMetadata removes its subscriptions too; else they decide where it starts anew
   * @return the number of cursors
   * @throws HttpProblem 409, deleting nothing, if a queue's HTTP target reads as this group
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
      WriterTask.Steps<Boolean> requeue =
          (writer, command) -> {
            var groups = writer.groupAdmin.beginDeletion(tenant, name, queue, deleteMetadata);
            writer.handover.requeue(groups, () -> command.finish(true));
          };
      var _ = calls.inSteps(tenant, requeue);
    }
  }

  /**
   * The result of one attempt to delete a group: a refusal; or else the number of cursors, empty if
   * a requeue must come first, and the group's queues whose totals are being recounted.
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
          var queues = groups.stream().map(group -> group.queue);
          var counting = queues.filter(one -> new QueueTotals(one).isCounting());
          return new Attempt(deleted, counting.map(one -> one.key.name()).toList(), null);
        };
    return calls.run(tenant, () -> WriterTask.of(tenant, body).flushing());
  }
}
