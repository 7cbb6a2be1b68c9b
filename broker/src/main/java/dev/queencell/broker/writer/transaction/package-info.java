/**
 * Applies pushes, acknowledgements and changes of entries (key-value state, timers, stream state)
 * all or not at all. A {@code TransactionCommand} checks everything first, starts over after each
 * read that it needs, and only then changes anything. Code outside the writer joins as a {@code
 * TransactionParticipant}, and sees only a {@code ParticipantContext}.
 *
 * <p>A <em>stream</em> processor's <em>cycle</em> acknowledges its input, pushes its output and
 * stores its state in one transaction. The <em>margin</em> is what a tenant may store beyond its
 * quota in transactions that complete a message, so that its workers can drain a full queue.
 */
package dev.queencell.broker.writer.transaction;
