/**
 * Takes acknowledgements in two phases: decides them without changing anything, so that a
 * transaction can still be refused, and then applies them. An {@code AckBatch} has those of one
 * request for one <em>cursor</em>, a consumer group's position in a partition. The cursor's way of
 * delivery supplies the rules, as {@code Acks}. An acknowledgement names its message by transaction
 * id; the lease in memory usually knows the offset, and otherwise {@code AckLookup} searches the
 * stored batches (<em>segments</em>).
 */
package dev.queencell.broker.writer.ack;
