/**
 * The proxy's request pipeline. For each request of a tenant it finds the cluster, checks its
 * status, authenticates, authorises, applies limits, and forwards to a broker, in this order. All
 * decisions about a request are made here.
 */
package dev.queencell.proxy.edge;
