/**
 * Applies management requests ({@code QueueAdmin}, {@code GroupAdmin}), and builds the immutable
 * snapshots of queues and consumer groups that other threads show (all other classes).
 *
 * <p>A <em>cursor</em> is a group's position in one partition, and its <em>backlog</em> or
 * <em>lag</em> is what it has yet to complete. A group that <em>subscribes</em> reads every
 * partition, from the beginning where it has no cursor yet (the partition is <em>unread</em>). An
 * <em>open</em> message is tracked by itself until it is completed; a <em>straggler</em> is one
 * that has outlived its stored batch (<em>segment</em>). A <em>seek</em> moves a group's cursors,
 * and a <em>purge</em> empties partitions. An <em>awaited</em> queue has only been popped so far.
 * Of an <em>unloaded</em> tenant, memory has only a <em>summary</em> with its totals.
 */
package dev.queencell.broker.writer.admin;
