/**
 * Takes acknowledgements in two phases: decides them without changing anything, so that a
 * transaction can still be refused, and then applies them. An {@code AckBatch} has those (the
 * <em>items</em>) of one request for one <em>cursor</em>, a consumer group's position in a
 * partition. The cursor's way of delivery supplies the rules, as {@code Acks}: a lease covers
 * either a range of messages (a <em>span</em>) or each by itself. An item names its message by the
 * id that it was pushed with, whose hash is its <em>key</em>. The lease in memory usually knows the
 * offset; otherwise {@code AckLookup} searches the stored batches (<em>segments</em>) on another
 * thread, and the waiting command is <em>resumed</em>: it runs again from its start.
 */
package dev.queencell.broker.writer.ack;
