package dev.queencell.proxy.limit;

import dev.queencell.proxy.directory.ClusterView;

/**
 * Cached, pre-encoded HTTP header lines that carry a tenant's id and plan limits to the broker.
 * Valid until the tenant's settings change, or the enforcement of limits is switched on or off.
 *
 * @param ofAll the headers for every call
 * @param ofPlan additional headers for a pop, and for a call that may create a queue or a partition
 */
public record TenantHeaders(ClusterView cluster, boolean isEnforced, byte[] ofAll, byte[] ofPlan) {}
