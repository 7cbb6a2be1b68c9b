/**
 * The cell on this machine as its operator sees it: the last hour of CPU, memory, rates and
 * latency, and the measured points in its home. Only reads, and stores nothing.
 */
package dev.queencell.state.watch;
