/**
 * Decides which tenants have their queues in memory, loads them from PostgreSQL, and unloads them.
 * It makes no decision about messages, and runs on the writer thread unless a class says otherwise.
 *
 * <p>While any queue of a tenant is missing, {@code isUnloaded} holds, and a {@code TenantSummary}
 * stands in: totals, estimated heap, and the time of its next work. The summary {@code UNKNOWN} has
 * only zeros, and is due at once. {@code Tenant.State} has the steps between loaded and unloaded.
 *
 * <p>{@code Residency} loads a tenant when its requests wait ({@code isAwaited}), or when that time
 * has come. {@code TenantRows} reads its rows, and {@code TenantLoader} builds the objects. {@code
 * Eviction} chooses who leaves, usually by the time since the last use. {@code TenantUnloader} then
 * makes the summary, and a {@code SavedQueue} with what the other rows lack. Awaited queues leave
 * too: {@code poppedOf} lists them, {@code queuesOf} does not.
 */
package dev.queencell.broker.writer.residency;
