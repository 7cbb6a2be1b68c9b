/**
 * The default way of delivery: one consumer at a time leases a <em>span</em>, the consecutive
 * messages after its group's position (its <em>cursor</em>) in a partition. An acknowledgement
 * completes all messages up to its own. Begin with {@code SpanDelivery}.
 *
 * <p>A {@code SpanCursor} has one offset, and at most one {@code Lease}, both in its row. {@code
 * SpanOffer} chooses a pop's messages, {@code SpanAcks} decides acknowledgements, and {@code
 * SpanLeases} expires leases. A failed span comes again, at last one message at a time, so that
 * only the faulty (<em>poison</em>) message becomes a dead letter. While a delay or a backoff runs,
 * the cursor is <em>suspended</em>. A group that <em>conflates</em> gets only a partition's newest
 * message. Messages are stored in batches (<em>segments</em>); those that are not cached are read
 * on another thread, and the request is then decided again. Memory finds a leased message by its
 * <em>key</em>, a hash of its transaction id.
 */
package dev.queencell.broker.writer.span;
