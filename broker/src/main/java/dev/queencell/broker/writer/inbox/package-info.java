/**
 * Decides which commands the writer thread takes next, and how long it lets them accumulate for a
 * commit. Does not depend on queues or messages.
 */
package dev.queencell.broker.writer.inbox;
