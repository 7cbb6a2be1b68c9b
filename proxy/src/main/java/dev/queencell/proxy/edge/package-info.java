/**
 * Takes a tenant's request from arrival to answer, in this order: finds the cluster, checks its
 * status, authenticates, authorises, applies limits, and forwards. Makes every decision about a
 * request.
 */
package dev.queencell.proxy.edge;
