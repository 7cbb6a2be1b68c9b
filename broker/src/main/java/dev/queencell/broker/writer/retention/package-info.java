/**
 * Decides when old segments (stored batches of messages) and empty partitions are deleted; begin
 * with {@code RetentionSchedule}. It reads and deletes no row; retention's own thread does that.
 *
 * <p>A partition is <em>watched</em> until its oldest segment may expire. The thread then
 * <em>takes</em> it, and reads its oldest segments (<em>heads</em>). The writer moves the first
 * offset past the expired ones, and the thread deletes (<em>sweeps</em>) their rows. The removal of
 * an unused empty partition is its <em>cleanup</em>, which comes sooner in a <em>crowded</em>
 * queue: one with more partitions than its plan includes. A consumer group's position in a
 * partition is its <em>cursor</em>. A group subscribes to all partitions, or reads single ones
 * <em>by name</em>. <em>Broker time</em> is a clock that never jumps.
 *
 * <p>A queue from release 0.7 gets a <em>grace</em>, which is pending until its first load and then
 * runs for 30 days. It keeps old completed messages for groups that read by name without a cursor.
 */
package dev.queencell.broker.writer.retention;
