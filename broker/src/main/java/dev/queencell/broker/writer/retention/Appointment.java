package dev.queencell.broker.writer.retention;

import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.queue.Partition;

/**
 * What retention keeps in a partition: when it next looks there, in broker time, and whether old
 * segments stay until a group completes them. It is itself the entry in the {@link
 * RetentionSchedule}, and partitions without one share constants, so it costs no further object.
 */
public final class Appointment extends Wakeups.Wakeup<Partition> implements Partition.Part {
  private static final Appointment NONE = new Appointment(0, null, false);
  private static final Appointment NONE_WHILE_WAITING = new Appointment(0, null, true);

  /** Retention's thread works on the partition. */
  static final Appointment TAKEN = new Appointment(0, null, false);

  private boolean waitsForGroup;

  Appointment(long at, Partition partition, boolean waitsForGroup) {
    super(at, partition);
    this.waitsForGroup = waitsForGroup;
  }

  static Appointment of(Partition partition) {
    return partition.retentionPart() instanceof Appointment own ? own : NONE;
  }

  boolean isMade() {
    return this != NONE && this != NONE_WHILE_WAITING;
  }

  /** Forgets a partition's time, without taking it off the schedule. */
  static void clearTime(Partition partition) {
    partition.setRetentionPart(waitsForGroup(partition) ? NONE_WHILE_WAITING : NONE);
  }

  /** Whether old segments of a partition stay because a group has not completed them. */
  public static boolean waitsForGroup(Partition partition) {
    return of(partition).waitsForGroup;
  }

  public static void setWaiting(Partition partition, boolean waits) {
    if (of(partition).isMade()) {
      of(partition).waitsForGroup = waits;
    } else { // The constants are shared, so the partition gets the other one.
      partition.setRetentionPart(waits ? NONE_WHILE_WAITING : NONE);
    }
  }
}
