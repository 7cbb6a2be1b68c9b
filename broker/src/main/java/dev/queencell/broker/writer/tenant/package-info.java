/**
 * The writer's per-tenant state apart from queues: whether the tenant is loaded, its limits, its
 * usage totals, and the heap that it is charged. It does not depend on queues; {@code residency}
 * loads and unloads those.
 */
package dev.queencell.broker.writer.tenant;
