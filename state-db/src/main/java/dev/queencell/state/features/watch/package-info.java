/**
 * Monitoring of the cell on this machine, for the operator's console: the last hour of CPU, memory,
 * rates and latency. Also the operator's overview of clusters, and the routes that reach a cell's
 * broker.
 */
package dev.queencell.state.features.watch;
