/**
 * The proxy's API under {@code /api/edge}: the effective views of clusters and keys, the change
 * feed, and the token buckets with which several proxies share one rate limit. This API is private
 * to the two services, so one commit may change both sides.
 */
package dev.queencell.state.edge;
