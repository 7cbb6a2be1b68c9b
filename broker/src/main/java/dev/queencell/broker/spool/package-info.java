/**
 * The spool: pushes that can't go to the database now are kept on this broker's disk, and replayed
 * in order when the database is back.
 *
 * <p>{@link dev.queencell.broker.spool.Pushes} is the entry point, {@link
 * dev.queencell.broker.spool.Spool} makes them durable, {@code SpoolDirectory} manages the files,
 * and {@code Replay} stores them a {@code Batch} at a time. The engine deduplicates and appends the
 * replayed messages.
 *
 * <p>A record has its length and a CRC-32C. One thread appends, and records share flushes; another
 * replays the oldest file, and stores its progress after each batch. A start cuts a torn write off
 * the last file, since those records were never confirmed. The corrupt end of any other file goes
 * to {@code failed/}, as does a record that is rejected again and again; temporary failures are
 * retried without limit. The records of a tenant whose replay fails or is slow are
 * <em>deferred</em> to a directory of its own, which keeps their order.
 *
 * <p>A standby spools nothing, and sends its earlier records to the owner. All payloads are
 * encrypted whenever a key is loaded, since queue options are unknown without the database. For the
 * same reason a record lacks the plan's default retention: a queue that the replay creates gets the
 * tenant's last stored one.
 */
package dev.queencell.broker.spool;
