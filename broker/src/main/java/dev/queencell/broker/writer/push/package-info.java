/**
 * Decides whether a new message is appended to its partition (deduplication, limits, quotas), and
 * which producers are throttled under overload. Every way to add a message ends in {@code Appends}.
 * A <em>spooled</em> message was accepted while the database was unavailable, and so is refused
 * less readily.
 */
package dev.queencell.broker.writer.push;
