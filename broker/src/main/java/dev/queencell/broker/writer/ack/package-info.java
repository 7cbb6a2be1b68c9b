/**
 * Takes acknowledgements in two phases: decides them without changing anything, so that a
 * transaction can still be refused, and then applies them. An {@code AckBatch} has those of one
 * request for one cursor. The cursor's way of delivery supplies the rules, as {@code Acks}.
 *
 * <p>An acknowledgement names its message by the id that it was pushed with. The lease in memory
 * usually knows the offset; otherwise {@code AckLookup} searches the segments on another thread.
 */
package dev.queencell.broker.writer.ack;
