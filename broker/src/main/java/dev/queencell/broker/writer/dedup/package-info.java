/**
 * Decides whether a transaction id is in its partition's deduplication window, within one budget of
 * memory. Appends nothing; begin with {@code DedupWindows}. The writer thread runs all but reads.
 *
 * <p>An id's key is stored with its message's offset and time. A {@code DedupWindow} caches a
 * partition's keys since some time. Keys that it evicts for memory are <em>forgotten</em>: they
 * still count, and the window keeps a {@code KeySummary} that can rule ids out. An id then costs:
 *
 * <ul>
 *   <li>nothing, if it is a lower-case UUIDv7 that is newer than the evicted ones;
 *   <li>the stored keys of the {@code KeyRanges} that span its time, if it is an older UUIDv7. Each
 *       has the offsets of about 1/64 of the window, and a summary of their keys;
 *   <li>else one probe of the index {@code transaction_keys}, which evicted keys enter once.
 *       Searches build it as they go, and note how far they have come.
 * </ul>
 *
 * <p>A <em>survey</em> is the scan that brings the ranges up to date. {@code key_marks} holds the
 * ranges and the index's progress, so that a restart need not read a large window again.
 */
package dev.queencell.broker.writer.dedup;
