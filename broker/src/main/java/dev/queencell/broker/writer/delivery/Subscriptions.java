package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.store.Timeline;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.retention.Appointment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Decides where a consumer group starts to read, and places its cursors there (<em>seeding</em>).
 *
 * <p>A group's first queue-wide pop <em>registers</em> it: fixes its start (all messages, new ones,
 * or a time), whatever later pops ask. Seeding places a cursor on each partition whose stored
 * messages the group skips; it then <em>subscribes</em>, reading all others from their beginning.
 * Until the offsets for a start time have been read, the cursors stand, unwritten, at the end. A
 * <em>backfill</em> then adds messages of which only other groups have copies.
 */
public record Subscriptions(
    OpenCommit commit, ColdReader reader, Cursors cursors, Handover handover) {
  private static final String NEW = "new";

  private static final String TIMESTAMP = "timestamp";

  private static final int CURSORS_PER_COMMIT = 1_000;

  /** The end of the year 9999. */
  private static final long SECONDS_MAX = 253_402_300_799L;

  /** Subscribes a group as a pop asks, unless it has subscribed. */
  public void register(Group group, PopRequest request) {
    register(group, () -> subscribe(group, request));
  }

  /** Subscribes a group without a pop, to all stored messages or to none of them. */
  public void register(Group group, boolean skipsStored) {
    register(
        group,
        skipsStored
            ? () -> subscribeToNew(group, false)
            : () -> group.register(Group.MODE_ALL, 0, false));
  }

  private void register(Group group, Runnable subscribe) {
    if (group.isSeeding() || group.subscribes()) {
      return;
    }
    boolean isNew = !group.isRegistered();
    if (isNew) {
      subscribe.run();
    }
    seed(group, isNew);
  }

  /** Places a registered group's cursors; {@code isNew} unless a seeding may have begun before. */
  public void seed(Group group, boolean isNew) {
    boolean skipsAll = isNew && group.mode().equals(NEW) && !group.inherits();
    var toBackfill = skipsAll ? null : handover.planBackfill(group, isNew);
    group.subscribe();
    if (group.mode().equals(Group.MODE_ALL)) {
      group.queue.partitions.values().forEach(partition -> cursors.addIfNeeded(group, partition));
      if (toBackfill.isEmpty()) {
        toBackfill.close();
        place(group, List.of());
      } else {
        group.beginSeeding();
        writeAndBackfill(group, List.of(), toBackfill);
      }
      group.consumers.touch(null); // Wakes the queue-wide pops.
    } else if (skipsAll) {
      place(group, addCursorsAtEnds(group));
    } else {
      placeSince(group, toBackfill);
    }
    group.queue.activity.storeAllIdleWithBacklog();
  }

  private void subscribe(Group group, PopRequest request) {
    boolean conflates =
        request.subscriber().conflation()
            && !group.isQueueMode()
            && group.queue.options().leasesSpans();
    if (request.subscribesToAll()) {
      group.register(Group.MODE_ALL, 0, conflates); // 0: no start time
    } else if (request.subscriber().from() == null) {
      subscribeToNew(group, conflates);
    } else {
      group.register(TIMESTAMP, micros(request.subscriber().from(), commit.timeline()), conflates);
    }
  }

  private void subscribeToNew(Group group, boolean conflates) {
    // A queue's only group inherits a deleted group's waiting jobs: it starts at that deletion.
    boolean isOnly =
        group.queue.groups.values().stream()
            .allMatch(one -> one == group || (one.hasOrphaned() && !one.isDeletionAbandoned()));
    long orphanedAt = isOnly ? group.queue.options().orphanedAtMicros() : 0;
    group.register(NEW, orphanedAt == 0 ? commit.nowMicros() : orphanedAt, conflates);
  }

  /** Puts a cursor behind the kept messages wherever a group has none; returns the new ones. */
  private List<GroupCursor> addCursorsAtEnds(Group group) {
    var placed = new ArrayList<GroupCursor>();
    for (var partition : group.queue.partitions.values()) {
      if (partition.firstOffset() < partition.nextOffset() && partition.cursor(group) == null) {
        placed.add(cursors.add(group, partition, partition.nextOffset() - 1));
      }
    }
    return placed;
  }

  private void place(Group group, List<GroupCursor> placed) {
    if (placed.size() <= CURSORS_PER_COMMIT) {
      placed.forEach(Subscriptions::write);
      sortReady(group);
      commit.rows().groups.add(group.toRow());
    } else {
      group.beginSeeding();
      writeWhile(group::isSeeding, placed.iterator(), () -> end(group));
    }
  }

  private void sortReady(Group group) {
    group.rotation.sort(Map.of());
    group.rotation.restart();
  }

  /** A crash during the backfill leaves the group unseeded, so that its next pop resumes it. */
  private void writeAndBackfill(Group group, List<GroupCursor> placed, Handover.Plan toBackfill) {
    boolean isNeeded = group.isSeeding() && !toBackfill.isEmpty();
    if (isNeeded) {
      commit.rows().groups.add(group.toRow(false)); // Stored as not yet seeded.
    }
    long sinceMicros = group.startMicros();
    Runnable then =
        () -> {
          if (isNeeded && group.isSeeding()) {
            // No look-ahead has run in the partitions that left memory during the backfill.
            group.queue.reconsiderDelayed();
          }
          end(group);
        };
    writeWhile(
        group::isSeeding,
        placed.iterator(),
        () -> {
          group.beginBackfill();
          toBackfill.run(sinceMicros, then);
        });
  }

  /** Writes placed cursors, a bounded number with each commit. */
  private void writeWhile(BooleanSupplier isWanted, Iterator<GroupCursor> left, Runnable then) {
    boolean goesOn = isWanted.getAsBoolean();
    for (int i = 0; i < CURSORS_PER_COMMIT && goesOn && left.hasNext(); i++) {
      var cursor = left.next();
      if (!cursor.gone()) {
        write(cursor);
      }
    }
    if (goesOn && left.hasNext()) {
      commit.later(() -> writeWhile(isWanted, left, then));
    } else {
      then.run();
    }
  }

  /** Ends a seeding. Only this stores the group as seeded. */
  private void end(Group group) {
    if (group.endSeeding()) {
      group.queue.size.readersChanged();
      commit.rows().groups.add(group.toRow());
      group.cursors().forEach(GroupCursor::followHead);
      resumeRetention(group);
      sortReady(group);
      group.consumers.touchAll();
    } else {
      // The group's cursors were deleted meanwhile; a pop may still wait for the seeding to end.
      group.consumers.touch(null); // Wakes the queue-wide pops.
    }
  }

  /** Retention keeps all messages during a seeding, and looks again when a cursor changes. */
  private void resumeRetention(Group group) {
    group.queue.reconsiderCompleted();
    var waiting =
        group.cursors().stream()
            .filter(cursor -> Appointment.waitsForGroup(cursor.partition))
            .toList();
    // Some of these partitions may leave memory between two commits, so retention looks once more.
    writeWhile(group::exists, waiting.iterator(), () -> group.queue.reconsiderCompleted());
  }

  private static void write(GroupCursor placed) {
    // Without a row, a subscriber starts at the beginning, and any other group is placed anew.
    boolean needsRow =
        placed.committed() >= placed.partition.firstOffset() || !placed.group.subscribes();
    if (needsRow && !placed.gone()) {
      if (placed.group.subscribes()) {
        placed.partition.withoutUse(placed::markDirty);
      } else {
        placed.markDirty();
      }
    }
    placed.followHead();
  }

  /** Places the cursors by the subscription's instant, once that has been read. */
  private void placeSince(Group group, Handover.Plan toBackfill) {
    group.beginSeeding();
    if (group.inherits() || !toBackfill.isEmpty() || !group.queue.hasStayedWhole()) {
      // A lookup may write the group's cursors, and a crash must not leave them without a backfill.
      commit.rows().groups.add(group.toRow(false)); // Stored as not yet seeded.
    }
    var _ = addCursorsAtEnds(group);
    long sinceMicros = group.subscribedFromMicros();
    var ids = group.queue.partitionsById.keySet().stream().mapToLong(Long::longValue).toArray();
    reader.read(
        group.queue.key.tenant(),
        reader -> reader.firstOffsetsSince(ids, sinceMicros),
        starts -> {
          var placed = new ArrayList<GroupCursor>();
          for (var partition : group.queue.partitions.values()) {
            var cursor = partition.cursor(group);
            if (cursor != null && cursor.isUnplaced()) {
              cursor.startBehind(
                  Math.min(
                      cursor.committed(), starts.getOrDefault(partition.id, Long.MAX_VALUE) - 1));
              if (isNeedless(cursor)) {
                cursor.discard();
                partition.removeCursor(cursor);
              } else {
                placed.add(cursor);
              }
            }
          }
          if (group.isSeeding()) {
            group.queue.filled.recount(group);
          }
          writeAndBackfill(group, placed, toBackfill);
        });
  }

  /** Whether an unwritten cursor says no more than its absence would. */
  private static boolean isNeedless(GroupCursor cursor) {
    return cursor.committed() < cursor.partition.firstOffset()
        && cursor.group.isSeeding()
        && !(cursor.status().wasDelivered() || cursor.inReady() || cursor.fetching())
        && !cursor.suspension().isOn()
        && !Cursors.needsCursorsAtOnce(cursor.group);
  }

  /**
   * Places a cursor for a pop on one partition, if the group has none there. All messages of a
   * partition that is younger than the group are new: it may replace one that the cleanup has
   * removed, together with the group's cursor.
   */
  public void seedByName(Group group, Partition partition, PopRequest request) {
    if (partition.cursor(group) != null) {
      return;
    }
    if (partition.nextOffset() == 0) {
      // A start in the future leaves the place open, since the group skips what comes before.
      if (request.subscriber().from() == null
          || micros(request.subscriber().from(), commit.timeline()) <= commit.nowMicros()) {
        write(cursors.add(group, partition, -1)); // -1: before the first offset
      }
      return;
    }
    Instant from = request.subscriber().from();
    long sinceMicros = 0;
    if (group.isRegistered()) {
      sinceMicros = group.subscribedFromMicros();
    } else if (!group.isQueueMode() && from != null) {
      sinceMicros = micros(from, commit.timeline());
    } else if (!group.isQueueMode()
        && request.subscriber().fromNew()
        && !group.predates(partition)) {
      write(cursors.add(group, partition, partition.nextOffset() - 1));
      return;
    }
    placeByName(group, partition, sinceMicros);
  }

  private void placeByName(Group group, Partition partition, long sinceMicros) {
    group.queue.size.readersChanged();
    if (sinceMicros <= 0 && !handover.needsBackfill(group, partition)) {
      write(cursors.add(group, partition, partition.firstOffset() - 1));
      return;
    }
    var cursor = cursors.add(group, partition, partition.nextOffset() - 1);
    cursor.beginFetch();
    reader.startSince(
        partition,
        partition.firstOffset(),
        sinceMicros,
        start -> {
          if (cursor.isUnplaced()) {
            cursor.startBehind(start - 1);
            group.queue.size.readersChanged();
            cursor.markDirty();
          }
          handover.backfill(group, partition.name, sinceMicros, cursor::endFetch);
        });
  }

  /** Changes the instant from which a group subscribes; moves no cursor. */
  public void resubscribe(Group group, Instant from) {
    group.resubscribe(TIMESTAMP, micros(from, commit.timeline()));
    commit.rows().groups.add(group.toRow());
  }

  /** The first broker time at or after an instant, within what PostgreSQL and the wire can hold. */
  public static long micros(Instant instant, Timeline timeline) {
    long seconds = Math.clamp(instant.getEpochSecond(), 0, SECONDS_MAX);
    return timeline.firstAt(seconds * 1_000_000L + (instant.getNano() + 999) / 1_000);
  }
}
