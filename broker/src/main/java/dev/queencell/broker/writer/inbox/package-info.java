/**
 * Decides which works the writer takes next, and how long it lets them gather for a commit. Knows
 * nothing of queues.
 */
package dev.queencell.broker.writer.inbox;
