package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Clock;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.RateRow;

/**
 * Decides when a partition is ready for a group, and when it rests. Nothing polls: a push, an
 * acknowledgement, an expired lease or a finished read makes a partition ready, and the next pass
 * of {@link PopMatch} hands it out. The other parts of a delivery find each other here. Used by the
 * writer's thread.
 */
final class Deliveries {
  /** So many messages need not wait for the end of a window. */
  static final int WINDOW_MESSAGES = 100;

  final Leases leases = new Leases(this);
  final PopWaits pops = new PopWaits(this);
  final PopDiscovery discovery = new PopDiscovery(this);
  final RecentErrors errors = new RecentErrors();
  final PopMatch match;
  final RoomWaits rooms = new RoomWaits(this);
  final OpenBudget budget = new OpenBudget(this, Runtime.getRuntime().maxMemory());
  final OpenChores chores;
  final TenantShares answers;
  final Clock clock;
  private final MessageClock messageClock;
  final OpenCommit commit;
  final Alarms<Runnable> alarms;
  final ColdReader reader;
  final QueueDirectory directory;
  final QueueMinutes history;
  final EngineCounters counters;

  Deliveries(
      OpenCommit commit,
      MessageClock messageClock,
      OpenChores.Appender appender,
      Alarms<Runnable> alarms,
      ColdReader reader,
      QueueDirectory directory,
      QueueMinutes history,
      EngineCounters counters,
      EngineConfig config) {
    this.clock = config.clock();
    this.commit = commit;
    this.messageClock = messageClock;
    this.chores = new OpenChores(this, appender);
    this.alarms = alarms;
    this.reader = reader;
    this.directory = directory;
    this.history = history;
    this.counters = counters;
    this.answers = config.shares().answers;
    this.match = new PopMatch(this, config.pace().pollHoldMs());
  }

  /** The time of the open commit, by which open messages fall due. */
  long nowMicros() {
    return commit.createdAtMicros();
  }

  /** The instant of an alarm for a time of the message clock; now for one that is past. */
  long nanosAt(long micros) {
    long now = clock.nanoTime();
    return now + Math.max(0, messageClock.nanosAt(micros) - now);
  }

  /** Takes a stored open message into the memory of its cursor. */
  void load(GroupCursor cursor, OpenRow row) {
    if (cursor instanceof MessageCursor messages) {
      messages.load(this, row, messageClock.now());
    }
  }

  /** Takes a cursor's stored deliveries into memory. */
  void load(GroupCursor cursor, RateRow row) {
    if (cursor instanceof MessageCursor messages) {
      messages.load(row, messageClock.now());
    }
  }

  /** New messages: every group that reads the partition has something to deliver. */
  void appended(Partition partition) {
    for (var group : partition.queue.groups.values()) {
      var cursor = partition.cursor(group);
      if (cursor == null && (group.subscribes() || group.pinned.containsKey(partition.name))) {
        cursor = GroupStart.placeNew(this, group, partition);
      }
      if (cursor != null) {
        if (cursor.isGathering() && cursor.pending() >= WINDOW_MESSAGES) {
          endRest(cursor);
        }
        ready(cursor);
      }
    }
    discovery.look(partition.queue);
  }

  /** Lets a partition take its turn in its group, if there is anything to deliver. */
  void ready(GroupCursor cursor) {
    if (!cursor.isHeld() && (cursor.deliverable() > 0 || cursor.isBehindGap())) {
      cursor.lineUp(false);
      touch(cursor);
    }
  }

  private void touch(GroupCursor cursor) {
    cursor.group.lookAt(cursor.partition.name);
    touch(cursor.group);
  }

  /** Has those served who wait for a group's ready partitions. */
  void touch(Group group) {
    match.touched.add(group);
    discovery.look(group);
  }

  /** Has nobody look at a partition until an instant. */
  void rest(GroupCursor cursor, CursorRest.Why why, long untilNanos) {
    reader.drop(cursor);
    endRest(cursor);
    var alarm =
        alarms.at(
            untilNanos,
            () -> {
              cursor.rest = null;
              ready(cursor);
            });
    cursor.rest = new CursorRest(why, alarm);
  }

  /** Has a partition looked at again, whatever it rested for; the caller makes it ready. */
  void endRest(GroupCursor cursor) {
    if (cursor.rest != null) {
      cursor.rest.alarm().cancel();
      cursor.rest = null;
    }
  }

  /**
   * Places a cursor anew, as if nothing had been delivered from there on; its leases and its rest
   * end.
   *
   * @param sinceMicros stragglers written since then come again, also when their segments are gone
   */
  void move(GroupCursor cursor, long committed, long sinceMicros) {
    endRest(cursor);
    reader.drop(cursor);
    cursor.skipTo = 0;
    cursor.moves++;
    cursor.reset(this, committed, sinceMicros);
    commit.dirty(cursor);
  }

  /** Has a partition rest whose delivery has failed, if its queue asks for that. */
  void restAfterFailure(SpanCursor cursor) {
    long millis = cursor.partition.queue.options.retryDelayMs(cursor.attempts);
    if (millis > 0) {
      rest(cursor, CursorRest.Why.RETRY, clock.nanoTime() + millis * 1_000_000);
    }
  }

  /**
   * A read has brought a partition's next segments: it is served before they leave the cache again.
   */
  void fetched(GroupCursor cursor) {
    cursor.fetching = false;
    cursor.group.fetching--;

    if (cursor.isReady()) {
      cursor.lineUp(true);
    }
    touch(cursor);
  }

  /** The cursors of a group have been placed: it is served from here on. */
  void seeded(Group group) {
    for (var partition : group.queue.partitions.values()) {
      var cursor = partition.cursor(group);
      if (cursor != null) {
        ready(cursor);
      }
    }
    group.lookAtAllPinned();
    touch(group);
  }

  /** Pops that wait for room for their answer; asked from anywhere. */
  int popsWithoutRoom() {
    return rooms.count;
  }
}
