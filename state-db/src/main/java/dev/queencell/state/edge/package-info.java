/**
 * Gives the proxy the effective views of clusters and keys, and the change feed. This API is
 * private to the two services, so one commit may change both sides.
 */
package dev.queencell.state.edge;
