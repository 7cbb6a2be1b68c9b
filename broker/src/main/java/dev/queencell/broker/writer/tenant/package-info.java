/**
 * The writer thread's state of each tenant, which depends on no queue: whether it is loaded or
 * moves, its plan's limits, its usage totals, and the heap that it is charged. It stays in memory
 * while {@code residency} has unloaded the tenant's queues.
 */
package dev.queencell.broker.writer.tenant;
