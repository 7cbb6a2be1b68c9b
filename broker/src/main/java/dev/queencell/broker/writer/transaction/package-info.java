/**
 * Applies pushes, acknowledgements and changes of <em>entries</em> (stored keys: key-value state,
 * timers, stream state) all or not at all. A {@code TransactionCommand} checks everything first,
 * starts over after each read that it needs, and only then changes anything. Code outside the
 * writer joins as a {@code TransactionParticipant}, and sees only a {@code ParticipantContext}.
 *
 * <p>A <em>stream</em> processor's <em>cycle</em> acknowledges its input, pushes its output and
 * stores its state in one transaction. The <em>margin</em> is what a tenant may store beyond its
 * quota in transactions that complete a message, so that its workers can drain a full queue.
 * <em>Caps</em> are the limits of the tenant's plan. A message's <em>transaction id</em> is
 * unrelated: the id by which a push is deduplicated. <em>Broker time</em> never jumps.
 */
package dev.queencell.broker.writer.transaction;
