/**
 * Decides whether a transaction id is in its partition's deduplication window, within one budget of
 * memory. Appends nothing; begin with {@code DedupWindows}.
 *
 * <p>An id becomes a <em>key</em> of 16 bytes, and a partition's recent keys are its
 * <em>window</em>. Once that has evicted keys, an id costs:
 *
 * <ul>
 *   <li>nothing, if it is a lower-case UUIDv7 that is newer than the evicted ones;
 *   <li>the stored keys of the <em>ranges</em> that span its time, each about 1/64 of the window,
 *       if it is an older UUIDv7;
 *   <li>else one probe of the <em>index</em> {@code transaction_keys}, which evicted keys enter
 *       once.
 * </ul>
 *
 * <p>A <em>survey</em> is the scan that brings the ranges up to date. {@code key_marks} holds the
 * ranges and the end of the index, so that a new term need not read a large window again.
 */
package dev.queencell.broker.writer.dedup;
