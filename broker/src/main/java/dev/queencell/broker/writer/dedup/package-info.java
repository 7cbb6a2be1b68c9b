/**
 * Decides whether a transaction id is in its partition's deduplication window, within one budget of
 * memory. Appends nothing.
 */
package dev.queencell.broker.writer.dedup;
