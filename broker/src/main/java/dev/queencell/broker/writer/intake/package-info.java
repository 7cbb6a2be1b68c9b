/**
 * Decides whether a new message is appended (deduplication, limits, quotas), and which producers
 * are throttled under overload. Does not depend on consumers.
 */
package dev.queencell.broker.writer.intake;
