/**
 * Decides which commands the writer thread takes next, and how long it lets them accumulate for a
 * commit. Does not depend on the state of queues.
 */
package dev.queencell.broker.writer.inbox;
