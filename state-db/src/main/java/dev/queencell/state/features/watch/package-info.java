/**
 * Monitoring of the cell on this machine, for the operator's console: the last hour of CPU, memory,
 * rates and latency. Only reads, and persists nothing.
 */
package dev.queencell.state.features.watch;
