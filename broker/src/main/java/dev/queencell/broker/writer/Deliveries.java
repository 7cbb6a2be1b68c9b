package dev.queencell.broker.writer;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.store.QueueOptions;
import dev.queencell.broker.store.Rows.OpenRow;
import dev.queencell.broker.store.Rows.RateRow;
import dev.queencell.broker.store.Segment;
import java.util.Map;

/**
 * Decides when a partition is ready for a group, and when its delivery is suspended. Nothing polls:
 * a push, an acknowledgement, an expired lease or a finished read makes a partition ready, and the
 * next pass of {@link PopMatch} hands it out. This class also holds what the cursors work with.
 * Used by the writer's thread.
 */
final class Deliveries {
  /**
   * With so many messages pending, a partition is delivered before its {@code windowBuffer} ends.
   */
  static final int WINDOW_MESSAGES = 100;

  /** Hears where a waiting pop may find messages now. */
  interface Listener {
    void touched(Group group);

    void appended(Queue queue);
  }

  /** Is set once, by {@link Consumers}. */
  Listener listener;

  final Leases leases = new Leases(this);
  final RecentErrors errors = new RecentErrors();
  final OpenBudget budget = new OpenBudget(this, Runtime.getRuntime().maxMemory());
  final MessageTimeouts chores;
  final Overload overload;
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
      MessageTimeouts.Appender appender,
      Alarms<Runnable> alarms,
      ColdReader reader,
      QueueDirectory directory,
      QueueMinutes history,
      EngineCounters counters,
      EngineConfig config) {
    this.clock = config.clock();
    this.commit = commit;
    this.messageClock = messageClock;
    this.chores = new MessageTimeouts(this, appender);
    this.overload = new Overload(alarms, counters, config);
    this.alarms = alarms;
    this.reader = reader;
    this.directory = directory;
    this.history = history;
    this.counters = counters;
    this.answers = config.shares().answers;
  }

  /** Gives a group a cursor on a partition, of the queue's mode of delivery. */
  GroupCursor addCursor(Group group, Partition partition, long committed) {
    return partition.addCursor(
        switch (partition.queue.options.delivery()) {
          case QueueOptions.DELIVERY_SHARED -> new SharedCursor(this, group, partition, committed);
          case QueueOptions.DELIVERY_ORDERED ->
              new OrderedCursor(this, group, partition, committed);
          default -> new SpanCursor(this, group, partition, committed);
        });
  }

  /** The time of the open commit, by which open messages fall due. */
  long nowMicros() {
    return commit.createdAtMicros();
  }

  /** The instant of an alarm for a time of the message clock; now for one that is past. */
  long nanosAt(long micros) {
    long now = clock.nanoTime();
    return micros <= nowMicros() ? now : now + Math.max(0, messageClock.nanosAt(micros) - now);
  }

  /** Takes a stored open message into the memory of its cursor. */
  void load(GroupCursor cursor, OpenRow row) {
    if (cursor instanceof MessageCursor messages) {
      messages.load(row, messageClock.now());
    }
  }

  /** Takes a cursor's stored deliveries into memory. */
  void load(GroupCursor cursor, RateRow row) {
    if (cursor instanceof MessageCursor messages) {
      messages.load(row, messageClock.now());
    }
  }

  /** Makes a partition with new messages ready for every group that reads it. */
  void appended(Partition partition, Segment segment) {
    overload.appended(partition.queue, segment);
    for (var group : partition.queue.groups.values()) {
      var cursor = partition.cursor(group);
      if (cursor == null && (group.subscribes() || group.pinned.containsKey(partition.name))) {
        cursor = GroupStart.placeNew(this, group, partition);
      }
      if (cursor != null) {
        if (cursor.isGathering() && cursor.pending() >= WINDOW_MESSAGES) {
          endSuspension(cursor);
        }
        follow(cursor);
      }
    }
    listener.appended(partition.queue);
  }

  /**
   * Follows a cursor's new head: it may be ready, or a matter for the cursor's {@link LookAhead}.
   */
  private void follow(GroupCursor cursor) {
    if (cursor instanceof MessageCursor messages
        && cursor.partition.queue.options.delaysMessages()) {
      messages.settle();
    } else {
      ready(cursor);
    }
  }

  /** Puts a cursor into its group's ready list, if it has anything to deliver. */
  void ready(GroupCursor cursor) {
    if (!cursor.isHeld() && (cursor.deliverable() > 0 || cursor.isBehindGap())) {
      cursor.lineUp(false);
      touch(cursor);
    }
  }

  private void touch(GroupCursor cursor) {
    cursor.group.markPinned(cursor.partition.name);
    touch(cursor.group);
  }

  /** Marks a group for the next match of ready partitions and parked pops. */
  void touch(Group group) {
    listener.touched(group);
  }

  /** Suspends delivery from a partition until a deadline. */
  void suspend(GroupCursor cursor, Suspension.Why why, long untilNanos) {
    reader.drop(cursor);
    endSuspension(cursor);
    var alarm =
        alarms.at(
            untilNanos,
            () -> {
              cursor.suspension = null;
              ready(cursor);
            });
    cursor.suspension = new Suspension(why, alarm);
  }

  /** Ends a suspension early, whatever its reason; the caller makes the cursor ready. */
  void endSuspension(GroupCursor cursor) {
    if (cursor.suspension != null) {
      cursor.suspension.alarm().cancel();
      cursor.suspension = null;
    }
  }

  /**
   * Places a cursor anew, as if nothing had been delivered from there on; its leases and its
   * suspension end.
   */
  void move(GroupCursor cursor, long committed, Seek seek) {
    endSuspension(cursor);
    reader.drop(cursor);
    cursor.skipTo = 0;
    cursor.moves++;
    cursor.reset(committed, seek);
    commit.dirty(cursor);
  }

  /** Suspends a partition after a failed delivery, if its queue has a {@code retryDelay}. */
  void suspendAfterFailure(SpanCursor cursor) {
    long millis = cursor.partition.queue.options.retryDelayMs(cursor.attempts);
    if (millis > 0) {
      suspend(cursor, Suspension.Why.RETRY, clock.nanoTime() + millis * 1_000_000);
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

  /** Begins delivery to a group whose cursors have just been placed. */
  void seeded(Group group) {
    for (var partition : group.queue.partitions.values()) {
      var cursor = partition.cursor(group);
      if (cursor != null) {
        follow(cursor);
      }
    }
    group.sortReady(Map.of());
    group.markAllPinned();
    touch(group);
  }
}
