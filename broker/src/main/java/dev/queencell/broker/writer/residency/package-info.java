/**
 * Decides which tenants have their queues in memory, loads them from PostgreSQL, and unloads them.
 * It makes no decision about messages.
 *
 * <p>An <em>unloaded</em> tenant is only a <em>summary</em>: its totals, its estimated heap, and
 * when it next has something due. It is <em>wanted</em> while its requests wait, and <em>due</em>
 * when that time has come; either makes {@code Residency} load it. {@code TenantRows} reads its
 * rows on another thread, and {@code TenantLoader} builds the objects on the writer thread, in
 * steps. {@code Eviction} chooses the tenants that leave, usually by their <em>silence</em>, the
 * time since they were last used. A busy tenant is first <em>drained</em>: its new requests wait,
 * while those under way end. {@code TenantUnloader} then makes the summary, and a {@code
 * SavedQueue} with what the other rows lack. A tenant <em>moves</em> when its rows are copied to
 * another broker; its requests are refused meanwhile.
 */
package dev.queencell.broker.writer.residency;
