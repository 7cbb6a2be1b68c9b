/**
 * Decides when old segments and empty partitions are deleted; begin with {@code RetentionSchedule}.
 * It reads and deletes no row; retention's own thread does that.
 *
 * <p>A partition is scheduled for when its oldest segment may expire. The thread then takes it, and
 * reads its oldest segments. The writer moves the first offset past the expired ones, and the
 * thread deletes their rows. An unused empty partition is removed, sooner in a queue that has more
 * partitions than its plan includes.
 *
 * <p>A queue from release 0.7 gets an {@code UpgradeGrace}, which is pending until its first load
 * and then runs for 30 days.
 */
package dev.queencell.broker.writer.retention;
