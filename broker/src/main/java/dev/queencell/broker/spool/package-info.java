/**
 * Pushes that can't go to the database now: kept on this broker's disk, and stored in order when
 * the database is back.
 *
 * <p>{@link dev.queencell.broker.spool.Pushes} is the entry point, {@link
 * dev.queencell.broker.spool.Spool} makes them durable, {@code SpoolDirectory} keeps the files, and
 * {@code Replay} stores them a {@code Batch} at a time. Decides nothing about messages: the engine
 * deduplicates and appends them when they are replayed.
 */
package dev.queencell.broker.spool;
