package dev.queencell.broker.writer;

import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.ListedBacklogs;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.engine.GroupCommands.QueueBacklog;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.store.SegmentReader;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The commands on consumer groups: list, resubscribe, seek, delete, and getting past one message.
 * Another tenant's group or queue counts as missing. Thread-safe; throws like {@link Engine}.
 */
public record GroupCalls(WriterCalls calls) {
  /** A seek over more partitions, or over many open messages, is several commits. */
  private static final int PARTITIONS_PER_MOVE = 1_000;

  /**
   * A tenant's groups, once for each queue that they read, with all their cursors.
   *
   * @param name null for all
   */
  public List<GroupState> list(UUID tenant, String name) {
    return calls.onWriter(
        tenant,
        writer ->
            named(writer, tenant, name)
                .map(group -> new GroupStates(writer).of(group, GroupStates.cursors(group)))
                .toList());
  }

  private static Stream<Group> named(Writer writer, UUID tenant, String name) {
    return writer.directory.poppedOf(tenant).stream()
        .flatMap(queue -> queue.groups.values().stream())
        .filter(group -> name == null || group.name.equals(name));
  }

  /**
   * The backlogs of all tenants, for the metrics page.
   *
   * @param all lists every group
   */
  public static ListedBacklogs listedBacklogs(Term term, boolean all) {
    return WriterCalls.joined(term.ask(null, writer -> new BacklogRanking(writer).list(all)));
  }

  /** Notes the codes of some tenants' plans, which label their backlogs. */
  public void notePlans(Map<UUID, String> codes) {
    if (!codes.isEmpty()) {
      calls.onWriter(
          null,
          writer -> {
            codes.forEach(writer.queues.plans::noteCode);
            return null;
          });
    }
  }

  /**
   * Gives the backlog of every queue to a consumer, on the caller's thread. The writer counts in
   * short steps, and serves requests between them.
   */
  public static void forEachBacklog(Term term, Consumer<QueueBacklog> consumer) {
    var queues =
        WriterCalls.joined(term.ask(null, writer -> List.copyOf(writer.directory.queues())));
    for (int done = 0; done < queues.size(); ) {
      var rest = queues.subList(done, queues.size());
      var step = WriterCalls.joined(term.ask(null, writer -> new GroupStates(writer).step(rest)));
      step.forEach(consumer);
      done += step.size();
    }
  }

  /**
   * Files a cursor's first message as a dead letter, also in a queue that keeps none by itself, and
   * ends the partition's lease. A conflating group delivers its newest message, so there every
   * pending offset is accepted, and completes the offsets below it.
   */
  public Outcome deadLetter(CursorKey place, long offset, String cause) {
    return intervene(place, () -> new Intervention.DeadLetter(place, offset, cause));
  }

  /**
   * Ends a lease without counting a failure; its messages are delivered again at once.
   *
   * @param leaseId null for whichever lease there is
   */
  public Outcome endLease(CursorKey place, UUID leaseId) {
    return intervene(place, () -> new Intervention.LeaseRelease(place, leaseId));
  }

  private Outcome intervene(CursorKey place, Supplier<Intervention> intervention) {
    return WriterCalls.joined(calls.start(place.tenant(), term -> term.start(intervention.get())));
  }

  /**
   * Changes since when a group wants messages, on every queue that it subscribed to. Its cursors
   * stay where they are.
   *
   * @return the number of queues
   */
  public int resubscribe(UUID tenant, String name, Instant from) {
    return calls.onWriter(
        tenant,
        writer -> {
          var subscribed = named(writer, tenant, name).filter(group -> group.registered).toList();
          subscribed.forEach(group -> GroupStart.resubscribe(writer.delivery, group, from));
          return subscribed.size();
        });
  }

  /**
   * Moves a group's cursors: live leases end, and what follows the new position is delivered again.
   * The offsets of an instant are read on the caller's thread.
   *
   * @param place with a null partition for the whole queue
   * @param from the first message written since then is the next; null: the partition's end
   * @param groupsMax refuses a seek that would make a group beyond so many
   * @return the number of partitions; 0 when the queue or the partition is missing
   */
  public int seek(CursorKey place, Instant from, int groupsMax) {
    var tenant = place.tenant();
    var group = place.group();
    var queue = place.queue();
    var partition = place.partition();
    var ends =
        calls.onWriter(
            tenant, writer -> ends(writer.directory.find(tenant, queue), partition, group));
    var starts = new HashMap<Long, Long>();
    ends.forEach(end -> starts.put(end.partition, end.next));
    long since = from == null ? Long.MAX_VALUE : GroupStart.micros(from);
    if (from != null && !ends.isEmpty()) {
      var one = ends.getFirst();

      if (partition == null) {
        starts.putAll(calls.readSegments(reader -> reader.firstOffsetsSince(one.queue, since)));
      } else {
        var source = SegmentReader.Source.of(one.partition);
        starts.put(
            one.partition,
            calls.readSegments(reader -> reader.firstSince(source, one.first, one.next, since)));
      }
    }
    var seek =
        new Seek(since, ends.stream().anyMatch(end -> starts.get(end.partition) <= end.passed));
    var _ =
        DeferredSweep.run(
            calls,
            tenant,
            queue,
            group,
            found -> starts.containsKey(found.id) ? starts.get(found.id) - 1 : null,
            seek);
    var all = List.copyOf(starts.entrySet());
    int moved = 0;
    // Some partitions at a time, so that others are served between.
    for (int done = 0; done < all.size(); ) {
      var some = all.subList(done, Math.min(all.size(), done + PARTITIONS_PER_MOVE));
      var step =
          calls
              .<Optional<Moved>>onWriter(
                  tenant,
                  writer ->
                      writer.directory.admitsGroup(
                              tenant, writer.directory.find(tenant, queue), group, groupsMax)
                          ? Optional.of(move(writer, tenant, queue, group, some, seek))
                          : Optional.empty())
              .orElseThrow(() -> GroupCommands.tooManyGroups(groupsMax));
      done += step.taken();
      moved += step.found();
    }
    return moved;
  }

  /** How many partitions a step of a seek has taken, and how many of them were there. */
  private record Moved(int taken, int found) {}

  /**
   * A partition's first kept and next offset at one moment, and the last one that a group has had.
   */
  private record Ends(long queue, long partition, long first, long next, long passed) {}

  private static List<Ends> ends(Queue queue, String partitionName, String groupName) {
    if (queue == null) {
      return List.of();
    }
    var group = queue.groups.get(groupName);
    return queue.partitions.values().stream()
        .filter(partition -> partitionName == null || partition.name.equals(partitionName))
        .map(
            found -> {
              var cursor = group == null ? null : found.cursor(group);
              long passed = cursor == null ? -1 : cursor.passedByPops();
              return new Ends(queue.id, found.id, found.firstOffset, found.nextOffset, passed);
            })
        .toList();
  }

  /** Sets the next offset to deliver for the first of some partitions, at least one. */
  private static Moved move(
      Writer writer,
      UUID tenant,
      String queueName,
      String name,
      List<Map.Entry<Long, Long>> starts,
      Seek seek) {
    var queue = writer.directory.find(tenant, queueName);
    int moved = 0;
    int taken = 0;
    for (int ended = 0;
        taken < starts.size() && ended < MessageTimeouts.COMMIT_MESSAGES_MAX;
        taken++) {
      var start = starts.get(taken);
      var partition = queue == null ? null : queue.partitionsById.get(start.getKey());
      if (partition != null) {
        var group = writer.directory.group(queue, name);
        var cursor = partition.cursor(group);
        long committed = start.getValue() - 1;
        ended += cursor == null ? 0 : cursor.openCount();
        writer.delivery.move(
            cursor == null ? writer.delivery.addCursor(group, partition, committed) : cursor,
            committed,
            seek);
        moved++;
      }
    }
    return new Moved(taken, moved);
  }

  /**
   * Removes a group's cursors, and so ends its leases and waiting pops. Its next pop is a first
   * one.
   *
   * @param queue null: on all queues
   * @param deleteMetadata removes its subscriptions too; else they decide where it starts anew
   * @return the number of cursors
   */
  public int delete(UUID tenant, String name, String queue, boolean deleteMetadata) {
    return calls.onWriter(
        tenant,
        writer -> {
          // What was decided before is committed first: a group's row must be there to go.
          writer.flush(writer.clock.nanoTime());
          int cursors = 0;
          for (var group : named(writer, tenant, name).toList()) {
            if (queue == null || group.queue.key.name().equals(queue)) {
              cursors += delete(writer, group, deleteMetadata);
            }
          }
          writer.queues.rowsLeft.set(true);
          return cursors;
        });
  }

  private static int delete(Writer writer, Group group, boolean deleteMetadata) {
    for (var pop : group.waiting()) {
      writer.consumers.pops.leave(pop);
      pop.endEmpty();
    }
    var cursors = GroupStates.cursors(group);
    for (var cursor : cursors) {
      cursor.discard();
      cursor.partition.removeCursor(cursor);
      // What only this group had not completed is wanted by nobody.
      writer.retention.completed(cursor.partition);
    }
    group.ready.clear();
    group.seeding = false;
    writer.directory.remove(group);
    writer.commit.rows().deletedGroups.add(group.id);
    if (!deleteMetadata && group.registered) {
      writer.directory.resubscribe(group);
    }
    if (group.queue.awaited && group.queue.groups.isEmpty()) {
      writer.directory.forget(group.queue);
    }
    return cursors.size();
  }
}
