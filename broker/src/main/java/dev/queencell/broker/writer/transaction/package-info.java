/**
 * Applies pushes, acknowledgements and changes of entries (key-value state, timers, stream state)
 * all or not at all. A {@code TransactionCommand} checks everything first, starts over after each
 * read that it needs, and only then changes anything. Code outside the writer joins as a {@code
 * TransactionParticipant}, and sees only a {@code ParticipantContext}.
 */
package dev.queencell.broker.writer.transaction;
