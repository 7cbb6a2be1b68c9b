package dev.queencell.broker.writer.retention;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.RetentionCommands.Head;
import dev.queencell.broker.engine.RetentionCommands.Start;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.engine.rule.RetentionPolicy;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.dedup.DedupBudget;
import dev.queencell.broker.writer.dedup.PartitionKeys;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Decides when each partition's old segments are deleted, by the age of the oldest one, and when an
 * empty partition is removed. A queue has two periods: after {@code allSeconds} every segment goes,
 * and after {@code completedSeconds} one that all groups have completed; 0 means never.
 *
 * <p>Only the writer decides what goes. {@link #schedule} gives a partition an {@code Appointment}.
 * Retention's thread has the writer {@link #take} the due ones, reads their <em>heads</em> (oldest
 * segments), and passes them to {@link #expire}. Once the new first offsets are durable, it deletes
 * the rows and reports them {@link #swept}. If old segments stay for a slow group, the partition
 * <em>waits</em> until that group completes a message. An empty one goes through {@link #unused} to
 * {@link #removeUnused}.
 */
public final class RetentionSchedule {
  private static final long MICROS = 1_000_000L;
  private static final long RETRY_MICROS = 1_000_000L;

  /** An empty partition of a crowded queue stays at least so long after its last use. */
  private static final int CROWDED_SECONDS_MIN = 60;

  /** Checks of one queue's empty but needed partitions, on average; see {@link #backoffMicros}. */
  private static final int RECHECKS_PER_SECOND = 4;

  private final OpenCommit commit;
  private final QueueDirectory directory;
  private final QueueMinutes history;
  private final DedupBudget dedup;
  private final long defaultCleanupMicros;
  private final Wakeups<Partition> due = new Wakeups<>();

  /** Partitions that are due for the cleanup; some may be in use again. */
  public final BlockingQueue<Partition> unused = new LinkedBlockingQueue<>();

  /** Set while more due partitions are being loaded, so that retention's thread comes back. */
  public final AtomicBoolean moreFollow = new AtomicBoolean();

  private volatile long nextMicros = Long.MAX_VALUE;

  /** A partition whose rows below {@code start} have expired, and are to be deleted. */
  public record Dead(Partition partition, Start start) {}

  public RetentionSchedule(
      OpenCommit commit,
      QueueDirectory directory,
      QueueMinutes history,
      DedupBudget dedup,
      int cleanupDays) {
    this.commit = commit;
    this.directory = directory;
    this.history = history;
    this.dedup = dedup;
    this.defaultCleanupMicros = TimeUnit.DAYS.toMicros(cleanupDays);
  }

  /** When the next partition is due, in broker time; read from anywhere. */
  public long nextMicros() {
    return nextMicros;
  }

  /** Schedules a partition's next expiry or cleanup, unless an earlier look is scheduled. */
  public void schedule(Partition partition) {
    followCrowding(partition.queue);
    if (isTaken(partition) || Appointment.waitsForGroup(partition)) {
      return;
    }
    long at = dueMicros(partition);
    var before = Appointment.of(partition);
    if (at < (before.isMade() ? before.at : Long.MAX_VALUE)) {
      // An empty partition waits for its cleanup; its first segment may be due long before.
      cancel(partition);
      add(partition, at);
    }
  }

  /** Schedules a partition that has been loaded, and may have been waiting for a group. */
  public void scheduleLoaded(Partition partition) {
    if (Appointment.waitsForGroup(partition)) {
      // Release 0.8 waited for more groups during the grace, so its stored wait may be needless.
      if (UpgradeGrace.isRunning(partition.queue) && isHeadCompletedByAll(partition)) {
        Appointment.setWaiting(partition, false);
      } else {
        waitForGroup(partition);
      }
    }
    schedule(partition);
  }

  /** Brings the cleanup of empty partitions forward when their queue has become crowded. */
  private void followCrowding(Queue queue) {
    if (queue.takeCrowdingChange()) {
      queue.activity.wakePager();
      scheduleEmptyIfCrowded(queue);
    }
  }

  /** Notes a tenant's stored bytes. Above half its quota, more empty partitions go early. */
  public void measured(UUID tenant, long storedBytes, long quotaBytes) {
    for (var queue : directory.queuesOf(tenant)) {
      if (queue.becomesShortOfStorage(storedBytes > quotaBytes / 2)) {
        scheduleEmptyIfCrowded(queue);
      }
    }
  }

  private void scheduleEmptyIfCrowded(Queue queue) {
    if (queue.isCrowded()) {
      queue.activity.wakePager();
      queue.partitions.values().stream()
          .filter(one -> one.segmentCount() == 0)
          .forEach(this::schedule);
    }
  }

  public void cancel(Partition partition) {
    Appointment.of(partition).cancel();
    Appointment.clearTime(partition);
  }

  /** Computes a partition's due time anew, also when it becomes later. */
  public void reschedule(Partition partition) {
    Appointment.setWaiting(partition, false);
    if (!isTaken(partition)) {
      cancel(partition);
      schedule(partition);
    }
  }

  /** Reschedules a partition whose old segments may have waited for a completed message. */
  public void completed(Partition partition) {
    if (partition.queue.retention().completedSeconds() > 0
        && Appointment.waitsForGroup(partition)) {
      reschedule(partition);
    }
  }

  /** Reschedules a partition whose messages or cleanup may have waited for a deleted group. */
  public void lostReader(Partition partition) {
    completed(partition);
    schedule(partition);
  }

  private void add(Partition partition, long at) {
    var next = new Appointment(at, partition, Appointment.waitsForGroup(partition));
    due.add(next);
    partition.setRetentionPart(next);
    publishNext();
  }

  private void publishNext() {
    nextMicros = due.untilNext(0, Long.MAX_VALUE); // The time from 0 is the instant itself.
  }

  private long dueMicros(Partition partition) {
    if (partition.hasExpiredRows()) {
      return 0;
    }
    if (partition.segmentCount() == 0) {
      return removalMicros(partition);
    }
    int shorterPeriodSeconds = partition.queue.retention().firstSeconds();
    return expiryMicros(partition.oldestAtMicros(), shorterPeriodSeconds);
  }

  /** When an empty partition is removed, unless it is used again. */
  public long removalMicros(Partition partition) {
    return commit.timeline().ageFrom(partition.usedMicros())
        + cleanupMicros(partition.queue, partition.isReadByName());
  }

  /**
   * How long an empty partition stays after its last use. A crowded queue shortens that time, since
   * its partitions count as storage. It spares one that is {@linkplain Partition#isReadByName read
   * by name} while the tenant has storage to spare.
   */
  public long cleanupMicros(Queue queue, boolean isReadByName) {
    var options = queue.options();
    // Its deduplication keys go with a partition, so it stays for as long as they count.
    int seconds = Math.max(options.emptyPartitionSeconds(), options.dedupWindowSeconds());
    long usual = options.emptyPartitionSeconds() == 0 ? defaultCleanupMicros : seconds * MICROS;
    long crowded = Math.max(CROWDED_SECONDS_MIN, options.dedupWindowSeconds()) * MICROS;
    boolean isSpared = isReadByName && !queue.isShortOfStorage();
    return queue.isCrowded() && !isSpared ? Math.min(usual, crowded) : usual;
  }

  /**
   * Takes due partitions off the schedule, until {@link #expire} or {@link #rescheduleIfInMemory}
   * gets them.
   */
  public List<Partition> take(int partitionsMax) {
    var taken = new ArrayList<Partition>();
    long now = commit.nowMicros();
    while (taken.size() < partitionsMax) {
      var partition = due.takeDue(now);
      if (partition == null) {
        break;
      }
      Appointment.clearTime(partition);
      if (!directory.isInMemory(partition)) {
        continue;
      }
      if (UpgradeGrace.isOver(partition.queue, now)) {
        beginOrEndGrace(partition.queue);
        reschedule(partition);
      } else if (partition.hasExpiredRows() || mayExpire(partition, now)) {
        partition.setRetentionPart(Appointment.TAKEN);
        taken.add(partition);
      } else if (dueMicros(partition) > now) {
        schedule(partition);
      } else if (partition.segmentCount() == 0) {
        unused.add(partition);
      } else {
        waitForGroup(partition);
      }
    }
    publishNext();
    // Expiry offers cursors to pops in this order, which must not change when a tenant is reloaded.
    taken.sort(Comparator.comparingLong(partition -> partition.id));
    return taken;
  }

  /** Keeps old segments until a group completes them, or until they expire by age. */
  private void waitForGroup(Partition partition) {
    Appointment.clearTime(partition);
    Appointment.setWaiting(partition, true);
    int seconds = partition.queue.retention().allSeconds();
    long expiry = expiryMicros(partition.oldestAtMicros(), seconds);
    long at = Math.min(expiry, UpgradeGrace.endMicros(partition.queue));
    if (at != Long.MAX_VALUE) {
      add(partition, at);
    }
  }

  public void beginOrEndGrace(Queue queue) {
    if (UpgradeGrace.isPending(queue)) {
      directory.storeOptions(queue, OptionsJson.upgraded(queue.options(), commit.nowMicros()));
    } else if (UpgradeGrace.isOver(queue, commit.nowMicros())) {
      directory.storeOptions(queue, OptionsJson.upgraded(queue.options(), UpgradeGrace.NONE));
      queue.reconsiderCompletedPagedOut();
      queue.partitions.values().forEach(this::completed);
    }
  }

  /** Unschedules the partitions of queues that leave memory, whose wakeups may be days away. */
  public void drop(Set<Queue> queues) {
    queues.forEach(queue -> queue.partitions.values().forEach(this::cancel));
    unused.removeIf(partition -> queues.contains(partition.queue));
    publishNext();
  }

  public static boolean isTaken(Partition partition) {
    return Appointment.of(partition) == Appointment.TAKEN;
  }

  /** When retention next needs a partition in memory; the largest number for never. */
  public long wakeMicros(Partition partition) {
    if (Appointment.of(partition).isMade()) {
      return Appointment.of(partition).at;
    }
    return Appointment.waitsForGroup(partition) ? Long.MAX_VALUE : dueMicros(partition);
  }

  public static boolean isHeadCompletedByAll(Partition partition) {
    return completedBelow(partition) > partition.firstOffset();
  }

  private boolean mayExpire(Partition partition, long now) {
    var policy = partition.queue.retention();
    return partition.segmentCount() > 0
        && (isOlder(partition.oldestAtMicros(), policy.allSeconds(), now)
            || (isOlder(partition.oldestAtMicros(), policy.completedSeconds(), now)
                && isHeadCompletedByAll(partition)));
  }

  /** When a message reaches an age, corrected for a wrong wall clock; 0 seconds stand for never. */
  public long expiryMicros(long createdAtMicros, int seconds) {
    return seconds <= 0
        ? Long.MAX_VALUE
        : commit.timeline().ageFrom(createdAtMicros) + seconds * MICROS;
  }

  private boolean isOlder(long createdAtMicros, int seconds, long now) {
    return expiryMicros(createdAtMicros, seconds) <= now;
  }

  /** The offset below which every group has completed every message; 0 without a group. */
  private static long completedBelow(Partition partition) {
    if (partition.queue.isSqs() && partition.cursor(PopRequest.QUEUE_MODE) == null) {
      // An SQS queue keeps its messages for its receivers' group, also before the first receive.
      return 0;
    }
    if (partition.cursors().length == 0
        || partition.hasSubscriberWithoutCursor()
        || UpgradeGrace.keeps(partition)) {
      return 0;
    }
    long below = Long.MAX_VALUE;
    for (var cursor : partition.cursors()) {
      // A cursor may have passed delayed messages that still wait. While they go from a deleted
      // group to the next one, which inherits them, only their segments hold them. The cursor of a
      // new group that is still looking for its start (seeding) says nothing yet.
      var group = cursor.group;
      boolean needsAll = group.isBeingDeleted() || group.isInheriting() || group.isSeeding();
      below = Math.min(below, needsAll ? 0 : cursor.committed() + 1);
    }
    return below;
  }

  /** A partition's first kept offset, with the physical tables (slots) that may hold its rows. */
  public static Start start(Partition partition) {
    return new Start(partition.id, partition.firstOffset(), partition.queue.slots());
  }

  /** Moves first offsets past the expired heads; returns the partitions with rows to delete. */
  public List<Dead> expire(List<Partition> partitions, Map<Long, List<Head>> heads) {
    long now = commit.nowMicros();
    var dead = new ArrayList<Dead>();
    for (var partition : partitions) {
      if (directory.isInMemory(partition)) {
        // A purge may have passed the segments since they were read.
        var known =
            heads.getOrDefault(partition.id, List.of()).stream()
                .filter(head -> head.end() > partition.firstOffset())
                .toList();
        boolean moved = expireHeads(partition, known, now);
        if (partition.hasExpiredRows()) {
          dead.add(new Dead(partition, start(partition)));
        } else if (moved || partition.segmentCount() == 0 || dueMicros(partition) > now) {
          // The oldest segment may be younger than the lower bound that made the partition due.
          rescheduleIfInMemory(partition);
        } else if (known.isEmpty()) {
          // Its only segment is being committed.
          add(partition, now + RETRY_MICROS);
        } else {
          waitForGroup(partition);
        }
      }
    }
    return dead;
  }

  /** The statistic that counts a segment's deletion, by its reason; null if the segment stays. */
  private QueueCount rule(RetentionPolicy policy, Head head, long completedBelow, long now) {
    long createdAt = head.createdAtMicros();
    if (isOlder(createdAt, policy.ageSeconds(), now)) {
      return QueueCount.RETENTION_MESSAGES;
    }
    if (isOlder(createdAt, policy.waitSeconds(), now)) {
      return QueueCount.EVICTION_MESSAGES;
    }
    boolean completed = head.end() <= completedBelow;
    return completed && isOlder(createdAt, policy.completedSeconds(), now)
        ? QueueCount.COMPLETED_RETENTION_MESSAGES
        : null;
  }

  private boolean expireHeads(Partition partition, List<Head> heads, long now) {
    var policy = partition.queue.retention();
    long completedBelow = completedBelow(partition);
    int gone = 0;
    for (var head : heads) {
      var rule = rule(policy, head, completedBelow, now);
      if (rule == null) {
        break;
      }
      gone++;
      history.add(partition.queue, rule, head.end() - partition.firstOffset());
      partition.expireSegment(head.end(), head.bytes());
    }
    long lowerBoundMicros = partition.oldestAtMicros();
    if (gone < heads.size()) {
      partition.oldestIsSince(heads.get(gone).createdAtMicros());
    } else if (gone > 0) {
      // A lower bound for the next segment, which the next round corrects.
      partition.oldestIsSince(heads.getLast().createdAtMicros());
    }
    if (gone > 0 || partition.oldestAtMicros() != lowerBoundMicros) {
      commit.contentsChanged(partition);
    }
    if (gone == 0) {
      return false;
    }
    history.add(partition.queue, QueueCount.RETENTION_EVENTS, 1);
    partition.uncacheBelow(partition.firstOffset());
    for (var cursor : partition.cursors()) {
      cursor.reconsider();
    }
    return true;
  }

  /** Gives up all segments of a partition to which the open commit has appended nothing. */
  public void purge(Partition partition) {
    partition.purge(commit.nowMicros());
    commit.contentsChanged(partition);
    reschedule(partition);
  }

  /** Reschedules partitions whose expired rows have been deleted. */
  public void swept(List<Dead> dead) {
    for (var one : dead) {
      var partition = one.partition();
      if (partition.firstOffset() == one.start().firstOffset() && directory.isInMemory(partition)) {
        partition.swept(); // Not if a purge has moved the first offset since: more rows must go.
        commit.markForCheckpoint(partition);
      }
      rescheduleIfInMemory(partition);
    }
  }

  /** Schedules a taken or a new partition, unless it has been deleted. */
  public void rescheduleIfInMemory(Partition partition) {
    cancel(partition);
    if (directory.isInMemory(partition)) {
      schedule(partition);
    }
  }

  /** Removes those still unused; {@code stillNeeded} have dead letters or a stream's state. */
  public int removeUnused(List<Partition> partitions, Set<Long> stillNeeded) {
    long now = commit.nowMicros();
    int removed = 0;
    for (var partition : partitions) {
      boolean unusedStill =
          directory.isInMemory(partition)
              && partition.isIdle(now)
              && !PartitionKeys.areInUse(partition)
              && removalMicros(partition) <= now
              && !stillNeeded.contains(partition.id);
      if (unusedStill) {
        remove(partition);
        removed++;
      } else if (directory.isInMemory(partition)) {
        if (removalMicros(partition) <= now) {
          boolean isNeeded = stillNeeded.contains(partition.id);
          partition.countCleanupFrom(now + (isNeeded ? backoffMicros(partition.queue) : 0));
        }
        schedule(partition);
      }
    }
    return removed;
  }

  /**
   * Delays the next check of an empty partition that dead letters or a stream's state keep. Each
   * check may have to read the partition, so a larger queue checks each partition less often.
   */
  private long backoffMicros(Queue queue) {
    return Math.max(
        0, queue.partitionCount() * MICROS / RECHECKS_PER_SECOND - cleanupMicros(queue, false));
  }

  private void remove(Partition partition) {
    directory.remove(partition);
    followCrowding(partition.queue);
    dedup.freeWindow(partition);
    commit.cancelCheckpoint(partition);
    history.add(partition.queue, QueueCount.PARTITIONS_DELETED, 1);
    commit.rows().deletedPartitions.add(partition.id);
  }
}
