package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import java.util.List;

/**
 * Passes on the messages that survive only as copies in a consumer group's rows, because retention
 * has deleted the originals. A <em>backfill</em> gives them to a group that starts or seeks in the
 * past. A <em>requeue</em> appends them again before their last holder is deleted. Both take many
 * commits, and run {@code then} at their end.
 */
public interface Handover {
  /** The partitions that a subscription has to backfill. It must be run or closed. */
  interface Plan {
    boolean isEmpty();

    void run(long sinceMicros, Runnable then);

    void close();
  }

  /**
   * Plans for a group that is about to be placed by its subscription. A first try leaves out the
   * cursors of earlier seeks and of pops by name, which have had their own backfill.
   */
  Plan planBackfill(Group group, boolean isFirstTry);

  boolean needsBackfill(Group group, Partition partition);

  /** Gives a placed group the messages since a time, in one partition, or for null in all. */
  void backfill(Group group, String partition, long sinceMicros, Runnable then);

  boolean needsRequeue(Group group);

  /** Begins to requeue the messages of some groups, or only waits for a requeue under way. */
  void requeue(List<Group> groups, Runnable then);

  /**
   * The time from which the next group inherits a queue's messages, if its last group is deleted
   * now; 0 for nothing to inherit. It lies before all requeued messages.
   */
  long orphanedAtMicros(Group last);
}
