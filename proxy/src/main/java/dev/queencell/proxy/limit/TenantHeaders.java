package dev.queencell.proxy.limit;

import dev.queencell.proxy.directory.ClusterView;

/**
 * The encoded header lines that tell a broker the tenant and its limits. They hold for one view of
 * the cluster and one state of the enforcement.
 *
 * @param ofAll for every call
 * @param ofPlan in addition for a pop, and for a call that may make a queue or a partition
 */
public record TenantHeaders(ClusterView cluster, boolean isEnforced, byte[] ofAll, byte[] ofPlan) {}
