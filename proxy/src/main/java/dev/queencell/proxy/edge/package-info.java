/**
 * The proxy's request pipeline. For each request of a tenant it finds the cluster, checks its
 * status, authenticates, authorises, applies limits, and forwards to a broker. Native and SQS
 * requests share it.
 */
package dev.queencell.proxy.edge;
