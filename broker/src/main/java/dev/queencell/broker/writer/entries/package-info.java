/**
 * Stores the keyed entries that change atomically with a commit: key-value state, timers, stream
 * state and SQS deduplication ids. Does not interpret their values. Begin with {@link
 * dev.queencell.broker.writer.entries.Entries}.
 *
 * <h2>How a command uses an entry</h2>
 *
 * <p>An <em>entry</em> is a database row with a key (tenant, kind, space and name), a version, a
 * due time, attributes and a value. The rows are authoritative, and there may be far more of them
 * than fit in memory. But the writer thread decides each request (a <em>command</em>) in memory,
 * and never waits for a read. So a command works in two steps:
 *
 * <ol>
 *   <li>It asks whether all its keys are <em>known</em>. If not, it is set aside, another thread
 *       reads the rows, and the command is <em>resumed</em>: it runs again from its start.
 *   <li>It reads and changes its entries. A change goes to the {@code EntryCache} and to the open
 *       commit at once, so the next command sees it, and it becomes durable together with the
 *       messages of that commit.
 * </ol>
 *
 * <p>A key is <em>unknown</em> if the cache says nothing about it, and no command may use it then.
 * Otherwise it is known as absent, or with its entry. Only key-value state (the kind {@code KV}) is
 * cached with its value.
 *
 * <p>A read makes a key known, and an eviction makes it unknown again. Evictions happen only
 * between commits, and a read begins when all earlier commits are durable, so it sees every change
 * that the cache has dropped.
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
