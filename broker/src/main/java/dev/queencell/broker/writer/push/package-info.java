/**
 * Decides whether a new message is appended (deduplication, limits, quotas), and which producers
 * are throttled under overload. Does not depend on the packages {@code pop} and {@code ack}.
 */
package dev.queencell.broker.writer.push;
