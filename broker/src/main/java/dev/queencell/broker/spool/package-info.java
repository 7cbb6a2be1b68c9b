/**
 * The spool: pushes that can't go to the database now are kept on this broker's disk, and replayed
 * in order when the database is back.
 *
 * <p>{@link dev.queencell.broker.spool.Pushes} is the entry point, {@link
 * dev.queencell.broker.spool.Spool} makes them durable, {@code SpoolDirectory} manages the files,
 * and {@code Replay} stores them a {@code Batch} at a time. The engine deduplicates and appends the
 * replayed messages.
 */
package dev.queencell.broker.spool;
