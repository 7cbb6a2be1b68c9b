/**
 * Decides which commands the writer thread takes next, and how long it lets them accumulate for a
 * commit; begin with {@code Inbox}. Does not depend on the state of queues. Tenants take turns in
 * each commit, and {@code CommitPace} makes the writer wait before one, so that commits take only a
 * share of the CPU.
 */
package dev.queencell.broker.writer.inbox;
