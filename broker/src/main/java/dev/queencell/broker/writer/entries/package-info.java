/**
 * Stores the keyed entries that change atomically with a commit: key-value state, timers, stream
 * state and SQS deduplication ids. Does not interpret their values. Begin with {@link
 * dev.queencell.broker.writer.entries.Entries}.
 *
 * <h2>How a command uses an entry</h2>
 *
 * <p>An entry's row has a key (tenant, kind, space and name), a version, a due time, attributes and
 * a value. The rows are authoritative, and there may be far more of them than fit in memory. But
 * the writer thread never waits for a read. So a command works in two steps:
 *
 * <ol>
 *   <li>It asks whether the {@code EntryCache} knows all its keys, as absent or with their entries.
 *       If not, another thread reads the rows, and the command runs again from its start.
 *   <li>It reads and changes its entries. A change goes to the cache and to the open commit at
 *       once, so the next command sees it, and it becomes durable together with the messages of
 *       that commit.
 * </ol>
 *
 * <p>No command may use a key that the cache does not know. Only key-value state (the kind {@code
 * KV}) is cached with its value. Evictions happen only between commits, and a read begins when all
 * earlier commits are durable, so it sees every change that the cache has dropped.
 *
 * <h2>What else is in memory</h2>
 *
 * <ul>
 *   <li>The number and bytes of each tenant's entries of each kind, for quotas ({@code Entries}).
 *   <li>For each tenant and kind, the earliest time at which a timer may fire or a key expire
 *       ({@code EntrySchedule}). Another thread sleeps until then, and reads the due rows.
 *   <li>The queues and partitions that pending timers will push to, which count towards a plan's
 *       limits ({@code TimerDestinations}).
 * </ul>
 */
package dev.queencell.broker.writer.entries;
