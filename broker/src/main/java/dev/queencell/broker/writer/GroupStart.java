package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PopRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * Where a group starts. The first queue-wide pop of a group registers it and places its cursor on
 * every partition that exists then; partitions that come later are read from their beginning. The
 * stored record wins over whatever later pops ask for. A start at an instant is read from
 * PostgreSQL beside the writer; until then the cursors stand, unwritten, at the end. Used by the
 * writer's thread.
 */
final class GroupStart {
  static final String NEW = "new";
  static final String ALL = "all";
  static final String TIMESTAMP = "timestamp";

  private static final int CURSORS_PER_COMMIT = 1_000;

  /** The end of the year 9999. */
  private static final long SECONDS_MAX = 253_402_300_799L;

  private GroupStart() {}

  static void register(Deliveries delivery, Group group, PopRequest request) {
    if (group.seeding || group.subscribes()) {
      return;
    }
    boolean fresh = !group.registered;
    if (fresh) {
      subscribe(delivery, group, request);
    }
    group.seeded = true;
    if (group.mode.equals(ALL) || (fresh && group.mode.equals(NEW))) {
      placeAll(delivery, group);
    } else {
      placeSince(delivery, group);
    }
  }

  private static void subscribe(Deliveries delivery, Group group, PopRequest request) {
    group.registered = true;
    group.conflation =
        request.conflation() && !group.isQueueMode() && group.queue.options.leasesSpans();
    if (group.isQueueMode() || (request.from() == null && !request.fromNew())) {
      group.mode = ALL;
      group.subscribedFromMicros = 0;
    } else if (request.from() == null) {
      group.mode = NEW;
      group.subscribedFromMicros = delivery.commit.createdAtMicros();
    } else {
      group.mode = TIMESTAMP;
      group.subscribedFromMicros = micros(request.from());
    }
  }

  /** Gives a group a cursor on each partition where it has none; returns the new ones. */
  private static List<GroupCursor> addCursors(
      Deliveries delivery, Group group, boolean atBeginning) {
    var placed = new ArrayList<GroupCursor>();
    for (var partition : group.queue.partitions.values()) {
      if (partition.cursor(group) == null) {
        long nextWanted = atBeginning ? partition.firstOffset : partition.nextOffset;
        placed.add(delivery.addCursor(group, partition, nextWanted - 1));
      }
    }
    return placed;
  }

  private static void placeAll(Deliveries delivery, Group group) {
    var placed = addCursors(delivery, group, group.mode.equals(ALL));
    if (placed.size() <= CURSORS_PER_COMMIT) {
      placed.forEach(cursor -> write(delivery, cursor));
      group.sortReady(Map.of());
      delivery.commit.rows().groups.add(group.toRow());
    } else {
      writeSome(delivery, group, begin(group), placed.iterator());
    }
  }

  /** Blocks delivery to a group until its cursors are placed; returns the seeding's number. */
  private static int begin(Group group) {
    group.seeding = true;
    group.fetching++;
    return ++group.seedings;
  }

  /**
   * Writes placed cursors, some with each commit, so that others are served between; and at the end
   * the group. Before that a restart knows nothing of its subscription.
   */
  private static void writeSome(
      Deliveries delivery, Group group, int seeding, Iterator<GroupCursor> placed) {
    boolean goesOn = group.seeding && group.seedings == seeding;
    for (int i = 0; i < CURSORS_PER_COMMIT && goesOn && placed.hasNext(); i++) {
      write(delivery, placed.next());
    }
    if (goesOn && placed.hasNext()) {
      delivery.commit.later.execute(() -> writeSome(delivery, group, seeding, placed));
      return;
    }
    group.fetching--;
    if (goesOn) {
      group.seeding = false;
      delivery.commit.rows().groups.add(group.toRow());
      delivery.seeded(group);
    } else {
      // The group's cursors were deleted meanwhile; a pop may still wait for the seeding to end.
      delivery.touch(group);
    }
  }

  private static void write(Deliveries delivery, GroupCursor placed) {
    if (placed.committed >= placed.partition.firstOffset && !placed.gone) {
      // Without a row the cursor would be at the beginning after a restart.
      delivery.commit.dirty(placed);
    }
    delivery.ready(placed);
  }

  /** Places the cursors by the subscription's instant, once that has been read. */
  private static void placeSince(Deliveries delivery, Group group) {
    int seeding = begin(group);
    addCursors(delivery, group, false);
    long sinceMicros = group.subscribedFromMicros;
    delivery.reader.read(
        group.queue.key.tenant(),
        reader -> reader.firstOffsetsSince(group.queue.id, sinceMicros),
        starts -> {
          var placed = new ArrayList<GroupCursor>();
          for (var partition : group.queue.partitions.values()) {
            var cursor = partition.cursor(group);
            if (cursor != null && cursor.revision == 0 && !cursor.dirty) {
              cursor.committed =
                  Math.min(cursor.committed, starts.getOrDefault(partition.id, Long.MAX_VALUE) - 1);
              placed.add(cursor);
            }
          }
          writeSome(delivery, group, seeding, placed.iterator());
        });
  }

  /** Places a cursor for a pop on one partition, if the group has none there yet. */
  static void seedPinned(Deliveries delivery, Group group, PopRequest request) {
    var partition = group.queue.partitions.get(request.partition());
    if (partition == null || partition.cursor(group) != null) {
      return;
    }
    Instant from = request.from();
    long sinceMicros = 0;
    if (group.registered) {
      sinceMicros = group.subscribedFromMicros;
    } else if (!group.isQueueMode() && from != null) {
      sinceMicros = micros(from);
    } else if (!group.isQueueMode() && request.fromNew()) {
      write(delivery, delivery.addCursor(group, partition, partition.nextOffset - 1));
      return;
    }
    if (sinceMicros <= 0) {
      write(delivery, delivery.addCursor(group, partition, partition.firstOffset - 1));
      return;
    }
    var cursor = delivery.addCursor(group, partition, partition.nextOffset - 1);
    cursor.beginFetch();
    delivery.reader.startSince(
        partition,
        partition.firstOffset,
        sinceMicros,
        start -> {
          if (cursor.revision == 0 && !cursor.dirty && !cursor.gone) {
            cursor.committed = start - 1;
            delivery.commit.dirty(cursor);
          }
          delivery.fetched(cursor);
        });
  }

  /** Places a cursor on a partition that came after the group did. */
  static GroupCursor placeNew(Deliveries delivery, Group group, Partition partition) {
    if (group.registered && delivery.commit.createdAtMicros() < group.subscribedFromMicros) {
      // The subscription begins in the future, so the group skips this partition's messages.
      var cursor = delivery.addCursor(group, partition, partition.nextOffset - 1);
      delivery.commit.dirty(cursor);
      return cursor;
    }
    return delivery.addCursor(group, partition, partition.firstOffset - 1);
  }

  /** Changes the instant from which a group subscribes; moves no cursor. */
  static void resubscribe(Deliveries delivery, Group group, Instant from) {
    group.mode = TIMESTAMP;
    group.subscribedFromMicros = micros(from);
    delivery.commit.rows().groups.add(group.toRow());
  }

  /** The first microsecond at or after an instant, within what PostgreSQL and the wire can hold. */
  static long micros(Instant instant) {
    long seconds = Math.clamp(instant.getEpochSecond(), 0, SECONDS_MAX);
    return seconds * 1_000_000L + (instant.getNano() + 999) / 1_000;
  }
}
