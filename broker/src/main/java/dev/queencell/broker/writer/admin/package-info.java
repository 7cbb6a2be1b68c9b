/**
 * Applies management requests to queues and consumer groups, and builds snapshots of their state
 * for other threads.
 *
 * <p>The note of the package {@code queue} explains cursors, subscriptions and open messages. A
 * <em>seek</em> moves a group's cursors, and a <em>purge</em> empties partitions.
 */
package dev.queencell.broker.writer.admin;
