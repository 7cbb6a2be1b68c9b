/**
 * Applies pushes, acknowledgements and changes of entries all or not at all. A {@code
 * TransactionCommand} checks everything first, starts over after each read that it needs, and only
 * then changes anything. Code outside the writer joins as a {@code TransactionParticipant}, and
 * sees only a {@code ParticipantContext}.
 *
 * <p>A stream processor's cycle acknowledges its input, pushes its output and stores its state in
 * one transaction. Transactions that complete a message may exceed the storage quota by a margin,
 * so that workers can drain a full queue. A message's transaction id is unrelated to all this.
 */
package dev.queencell.broker.writer.transaction;
