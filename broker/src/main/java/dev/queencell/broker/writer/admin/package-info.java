/**
 * Applies management requests to queues and consumer groups, and builds snapshots of their state
 * for other threads.
 */
package dev.queencell.broker.writer.admin;
