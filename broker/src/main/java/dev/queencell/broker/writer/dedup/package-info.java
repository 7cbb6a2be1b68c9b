/**
 * Decides whether a transaction id is in its partition's deduplication window, within one budget of
 * memory. Appends nothing; begin with {@code DedupWindows}. The writer thread runs all but reads.
 *
 * <p>An id becomes a <em>key</em> of 16 bytes, which is stored with its message's offset and time.
 * A partition's <em>window</em> is its keys since some time, and also their cache in memory. Keys
 * that grow too old <em>expire</em>. Keys that are evicted for memory are <em>forgotten</em>: they
 * still count, and the window keeps a <em>summary</em> that can rule ids out. An id then costs:
 *
 * <ul>
 *   <li>nothing, if it is a lower-case UUIDv7 that is newer than the evicted ones;
 *   <li>the stored keys of the <em>ranges</em> that span its time, if it is an older UUIDv7. A
 *       range is a run of offsets, about 1/64 of the window, with a summary of its keys;
 *   <li>else one probe of the <em>index</em> {@code transaction_keys}, which evicted keys enter
 *       once. Searches build it as they go, and its <em>mark</em> says how far it has come.
 * </ul>
 *
 * <p>A <em>survey</em> is the scan that brings the ranges up to date. {@code key_marks} holds the
 * ranges and the mark, so that a restart need not read a large window again. A <em>minted</em> id
 * is one that the broker generated. A <em>pinned</em> window stays in memory for a waiting command.
 */
package dev.queencell.broker.writer.dedup;
