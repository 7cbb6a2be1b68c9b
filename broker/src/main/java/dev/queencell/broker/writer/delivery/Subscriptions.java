package dev.queencell.broker.writer.delivery;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.Timeline;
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
 * Decides where a new consumer group starts to read: at all stored messages, at new ones, or at a
 * time. Its first queue-wide pop <em>registers</em> that start, and later pops can't change it.
 *
 * <p>The group then <em>subscribes</em>, which means that it reads a partition from the beginning
 * unless it has a cursor there. So <em>seeding</em> gives it a cursor wherever it must skip stored
 * messages. For a start time, these cursors wait at the partitions' ends, unstored, until a read
 * has found the offsets. Last comes a backfill. While any of this waits for reads or commits, the
 * group gets no messages. A partition that is not in memory gets its cursor when it is next read.
 *
 * <p>Only at the end does the group's row say <em>seeded</em>. After a crash, an unseeded row is
 * seeded again from its stored start, and without a row the next pop registers the group anew.
 *
 * <p>For an only group that inherits orphaned jobs, "new" means the time when they were orphaned.
 */
public record Subscriptions(
    OpenCommit commit, ColdReader reader, Cursors cursors, Handover handover) {
  private static final String NEW = "new";

  private static final String TIMESTAMP = "timestamp";

  private static final int CURSORS_PER_COMMIT = 1_000;

  private static final long SECONDS_MAX = 253_402_300_799L; // The end of the year 9999.

  public void registerOnce(Group group, PopRequest request) {
    seedOnce(group, () -> fixStart(group, request));
  }

  /** Subscribes a group without a pop, to all stored messages or to none of them. */
  public void registerOnce(Group group, boolean skipsStored) {
    Runnable all = () -> group.register(Group.MODE_ALL, 0, /* conflates= */ false);
    seedOnce(group, skipsStored ? () -> fixStartAtNew(group, /* conflates= */ false) : all);
  }

  private void seedOnce(Group group, Runnable fixStart) {
    if (group.isSeeding() || group.subscribes()) {
      return;
    }
    boolean isNew = !group.isRegistered();
    long soughtMicros = isNew ? group.subscribedFromMicros() : 0;
    if (soughtMicros != 0 && group.delivery() != SPAN && group.queue.hasCopies()) {
      // The group sought before its first pop, while its cursors were spans, which get no backfill.
      // Subscribing from the seek's time gives it the copies that it has missed.
      group.register(TIMESTAMP, soughtMicros, /* conflates= */ false);
      isNew = false;
    } else if (isNew) {
      fixStart.run();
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
        storePlaced(group, List.of());
      } else {
        group.beginSeeding();
        writeAndBackfill(group, List.of(), toBackfill);
      }
      group.consumers.wakeQueueWidePops();
    } else if (skipsAll) {
      storePlaced(group, addCursorsAtEnds(group));
    } else {
      placeSince(group, toBackfill);
    }
    // Unused partitions may have a backlog now. Unless their rows say that they are idle, the
    // tenant's next load would count them against its plan's cap on partitions.
    group.queue.activity.storeAllIdleWithBacklog();
  }

  private void fixStart(Group group, PopRequest request) {
    boolean conflates =
        request.subscriber().conflation() && !group.isQueueMode() && group.delivery() == SPAN;
    if (request.subscribesToAll()) {
      group.register(Group.MODE_ALL, /* fromMicros= */ 0, conflates);
    } else if (request.subscriber().from() == null) {
      fixStartAtNew(group, conflates);
    } else {
      group.register(TIMESTAMP, micros(request.subscriber().from(), commit.timeline()), conflates);
    }
  }

  private void fixStartAtNew(Group group, boolean conflates) {
    boolean isOnly = // Groups whose deletion is under way don't count.
        group.queue.groups.values().stream()
            .allMatch(one -> one == group || (one.hasOrphaned() && !one.isDeletionAbandoned()));
    long orphanedAt = isOnly ? group.queue.options().orphanedAtMicros() : 0;
    group.register(NEW, orphanedAt == 0 ? commit.nowMicros() : orphanedAt, conflates);
  }

  /** Gives a group a cursor at the end of each non-empty partition without one; returns those. */
  private List<GroupCursor> addCursorsAtEnds(Group group) {
    var placed = new ArrayList<GroupCursor>();
    for (var partition : group.queue.partitions.values()) {
      if (!partition.isLogEmpty() && partition.cursor(group) == null) {
        placed.add(cursors.add(group, partition, partition.nextOffset() - 1));
      }
    }
    return placed;
  }

  private void storePlaced(Group group, List<GroupCursor> placed) {
    if (placed.size() <= CURSORS_PER_COMMIT) {
      placed.forEach(Subscriptions::write);
      sortReady(group);
      commit.rows().groups.add(group.toRow());
    } else {
      group.beginSeeding();
      writeWhile(group::isSeeding, placed.iterator(), () -> endSeeding(group));
    }
  }

  private void sortReady(Group group) {
    group.rotation.sortIfFifo(Map.of());
    group.rotation.restartAtOldest();
  }

  /** A crash during the backfill leaves the group unseeded, so that its next pop resumes it. */
  private void writeAndBackfill(Group group, List<GroupCursor> placed, Handover.Plan toBackfill) {
    boolean isNeeded = group.isSeeding() && !toBackfill.isEmpty();
    if (isNeeded) {
      commit.rows().groups.add(group.toRow());
    }
    long sinceMicros = group.startMicros();
    Runnable then =
        () -> {
          if (isNeeded && group.isSeeding()) {
            // Partitions that left memory meanwhile may have delayed jobs yet to be set aside.
            group.queue.reconsiderDelayed();
          }
          endSeeding(group);
        };
    writeWhile(
        group::isSeeding,
        placed.iterator(),
        () -> {
          group.beginBackfill();
          toBackfill.run(sinceMicros, then);
        });
  }

  /** Writes cursors, a bounded number with each commit; runs {@code then} even if it ends early. */
  private void writeWhile(BooleanSupplier isWanted, Iterator<GroupCursor> left, Runnable then) {
    boolean goesOn = isWanted.getAsBoolean();
    for (int i = 0; i < CURSORS_PER_COMMIT && goesOn && left.hasNext(); i++) {
      var cursor = left.next();
      if (!cursor.isGone()) {
        write(cursor);
      }
    }
    if (goesOn && left.hasNext()) {
      commit.later(() -> writeWhile(isWanted, left, then));
    } else {
      then.run();
    }
  }

  private void endSeeding(Group group) {
    if (group.endSeeding()) {
      group.queue.size.recountSoon();
      commit.rows().groups.add(group.toRow());
      group.cursors().forEach(GroupCursor::followHead);
      resumeRetention(group);
      sortReady(group);
      group.consumers.wakeAllPops();
    } else {
      // The group's cursors were deleted meanwhile; a pop may still wait for the seeding to end.
      group.consumers.wakeQueueWidePops();
    }
  }

  /** Retention keeps all messages during a seeding. Storing a cursor makes it look again. */
  private void resumeRetention(Group group) {
    group.queue.reconsiderCompletedPagedOut();
    var waiting =
        group.cursors().stream()
            .filter(cursor -> Appointment.waitsForGroup(cursor.partition))
            .toList();
    // Some of these partitions may leave memory between two commits, so retention looks once more.
    writeWhile(group::exists, waiting.iterator(), () -> group.queue.reconsiderCompletedPagedOut());
  }

  private static void write(GroupCursor placed) {
    // A subscriber needs no row while it has skipped nothing, since it starts at the beginning
    // without one. A group that pops by name always does, or its next pop would place it anew.
    boolean needsRow =
        placed.committed() >= placed.partition.firstOffset() || !placed.group.subscribes();
    if (needsRow && !placed.isGone()) {
      if (placed.group.subscribes()) {
        // This must not postpone the removal of an empty partition that is unused.
        placed.partition.withoutUse(placed::markDirty);
      } else {
        placed.markDirty();
      }
    }
    placed.followHead();
  }

  /** Reads where each partition reaches the group's start time, and moves the cursors there. */
  private void placeSince(Group group, Handover.Plan toBackfill) {
    group.beginSeeding();
    boolean hasPagedOut = !group.queue.hasNeverPagedOut();
    if (group.inherits() || !toBackfill.isEmpty() || hasPagedOut) {
      // After a crash, the row must say that the backfill is missing, even where a cursor is
      // stored. It also keeps the start, which inheriting and partitions not in memory rely on.
      commit.rows().groups.add(group.toRow());
    }
    var _ = addCursorsAtEnds(group);
    long sinceMicros = group.subscribedFromMicros();
    var ids = group.queue.partitionsById.keySet().stream().mapToLong(Long::longValue).toArray();
    reader.read(
        group.queue.tenant(),
        reader -> reader.firstOffsetsSince(ids, sinceMicros),
        starts -> {
          var placed = new ArrayList<GroupCursor>();
          for (var partition : group.queue.partitions.values()) {
            var cursor = partition.cursor(group);
            if (cursor != null && cursor.isUnplaced()) {
              long start = starts.getOrDefault(partition.id, Long.MAX_VALUE);
              cursor.startBehind(Math.min(cursor.committed(), start - 1));
              if (isNeedless(cursor)) {
                cursor.discard();
                partition.removeCursor(cursor);
              } else {
                placed.add(cursor);
              }
            }
          }
          if (group.isSeeding()) {
            group.queue.filled.recountUnread(group);
          }
          writeAndBackfill(group, placed, toBackfill);
        });
  }

  /** Whether a new cursor is unused and at the beginning, where a subscriber starts without one. */
  private static boolean isNeedless(GroupCursor cursor) {
    return cursor.committed() < cursor.partition.firstOffset()
        && cursor.group.isSeeding()
        && !(cursor.status().wasDelivered() || cursor.inReady() || cursor.isFetching())
        && !cursor.suspension().isOn()
        && !Cursors.needsCursorAtOnce(cursor.group, cursor.partition);
  }

  /**
   * Places a cursor for a pop by name, if the group has none there. The start "new" skips nothing
   * in a partition younger than the group, which may replace one that was removed with its cursor.
   */
  public void placeByNameOnce(Group group, Partition partition, PopRequest request) {
    if (partition.cursor(group) != null) {
      return;
    }
    Instant from = request.subscriber().from();
    boolean isUnwritten = partition.nextOffset() == 0;
    if (isUnwritten) {
      // A future start gets no cursor yet: messages that arrive before it must be skipped.
      if (from == null || micros(from, commit.timeline()) <= commit.nowMicros()) {
        write(cursors.add(group, partition, /* committed= */ -1));
      }
      return;
    }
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
    group.queue.size.recountSoon();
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
          if (cursor.isUnplaced()) { // Else it was moved or deleted during the read.
            cursor.startBehind(start - 1);
            group.queue.size.recountSoon();
            cursor.markDirty();
          }
          handover.backfill(group, partition.name, sinceMicros, cursor::endFetch);
        });
  }

  /** Changes the instant from which a group subscribes; moves no cursor. */
  public void resubscribe(Group group, Instant from) {
    group.setStart(TIMESTAMP, micros(from, commit.timeline()));
    commit.rows().groups.add(group.toRow());
  }

  /** The first broker time at or after an instant, within what PostgreSQL and the wire can hold. */
  public static long micros(Instant instant, Timeline timeline) {
    long seconds = Math.clamp(instant.getEpochSecond(), 0, SECONDS_MAX);
    return timeline.firstAt(seconds * 1_000_000L + (instant.getNano() + 999) / 1_000);
  }
}
