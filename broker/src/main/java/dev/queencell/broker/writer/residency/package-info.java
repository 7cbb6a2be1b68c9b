/**
 * Decides which tenants have their queues in memory, loads them from PostgreSQL, and unloads them.
 * It makes no decision about messages, and runs on the writer thread unless a class says otherwise.
 *
 * <p>A tenant goes from {@code UNLOADED} through {@code LOADING} to {@code LOADED}, and back, if
 * need be through {@code DRAINING} (its new requests wait, while those under way end) and {@code
 * UNLOADING} (some queues have left). Without queues it is {@code EMPTY}. While any queue is
 * missing, {@code isUnloaded} holds, and a <em>summary</em> stands in: totals, estimated heap, and
 * the time of its next work. The summary {@code UNKNOWN} has only zeros, and is due at once.
 *
 * <p>An unloaded tenant is <em>wanted</em> ({@code isAwaited}) while its requests wait, and
 * <em>due</em> when that time has come; either makes {@code Residency} load it. {@code TenantRows}
 * reads its rows, and {@code TenantLoader} builds the objects. {@code Eviction} chooses who leaves,
 * usually by <em>silence</em>, the time since the last use. {@code TenantUnloader} then makes the
 * summary, and a {@code SavedQueue} with what the other rows lack.
 *
 * <p>A tenant <em>moves</em> when its rows are copied to another broker; its requests are refused
 * meanwhile. An <em>awaited</em> queue was popped before it existed, and has only groups; {@code
 * poppedOf} lists those too, {@code queuesOf} does not. A <em>cursor</em> is a group's position in
 * a partition, and its <em>open</em> messages are those that it tracks singly until completed. Each
 * <em>pass</em> of the writer's loop runs the due <em>wakeups</em> (timers), and ends in one
 * commit. A <em>term</em> is a period in which this broker owns the database; memory is rebuilt for
 * each.
 */
package dev.queencell.broker.writer.residency;
