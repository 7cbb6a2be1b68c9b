/**
 * Decides whether a new message is appended to its partition (deduplication, limits, quotas), and
 * which producers are throttled under overload. Begin with {@code PushCommand}; every way to add a
 * message ends in {@code Appends}.
 *
 * <p>A message from the spool was accepted earlier, and so is refused less readily. A producer is
 * throttled by delaying the responses to its committed pushes. A command that needs stored data
 * returns without {@code finish}, and runs again after the read.
 */
package dev.queencell.broker.writer.push;
