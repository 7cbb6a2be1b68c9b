/**
 * Delivery to consumer groups in the mode {@code span}: one consumer at a time leases the
 * consecutive messages after its group's cursor. An acknowledgement completes all messages up to
 * its own. Begin with {@code SpanDelivery}.
 *
 * <p>A {@code SpanCursor} has the last completed offset ({@code committed}) and at most one {@code
 * Lease}, both in its row. {@code SpanOffer} chooses a pop's messages, {@code SpanAcks} decides
 * acknowledgements, and {@code SpanLeases} expires leases. A failed span comes again, at last one
 * message in each pop, so that only the poison message becomes a dead letter. While a delay or a
 * backoff runs, the cursor is suspended. {@code StreamClaims} grants leases without messages.
 *
 * <p>A transaction here is an atomic request, and has nothing to do with a message's transaction
 * id.
 */
package dev.queencell.broker.writer.span;
