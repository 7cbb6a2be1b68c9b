/**
 * The default way of delivery: one consumer at a time leases a <em>span</em>, the consecutive
 * messages after its group's position (its <em>cursor</em>) in a partition. An acknowledgement
 * completes all messages up to its own. Begin with {@code SpanDelivery}.
 *
 * <p>A {@code SpanCursor} has the last completed offset ({@code committed}) and at most one {@code
 * Lease}, both in its row. Its <em>head</em> ({@code nextWanted}) is the next message that
 * retention has kept. {@code pass} completes messages and clears their failures, {@code markDirty}
 * has the cursor stored, and {@code markReady} queues it for pops if it can deliver.
 *
 * <p>{@code SpanOffer} chooses a pop's messages, {@code SpanAcks} decides acknowledgements, and
 * {@code SpanLeases} expires leases. A failed span comes again, at last one message at a time
 * (<em>singly</em>), so that only the faulty (<em>poison</em>) message becomes a dead letter. While
 * a delay or a backoff runs, the cursor is <em>suspended</em>. A group that <em>conflates</em> gets
 * only a partition's newest message. A <em>relaxed</em> lease is not stored at once.
 *
 * <p>Messages are stored in batches (<em>segments</em>), from the offset {@code base} on; a
 * <em>run</em> is a part of one. Uncached segments are <em>fetched</em> on another thread, and the
 * request is then decided again. A message's <em>key</em> is a hash of its transaction id, the id
 * that it was pushed with. A <em>transaction</em> is something else: an atomic request.
 */
package dev.queencell.broker.writer.span;
