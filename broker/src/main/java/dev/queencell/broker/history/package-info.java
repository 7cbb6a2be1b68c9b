/**
 * Reports the queues' traffic over time, their current backlog, and the broker's CPU and memory.
 *
 * <p>The writer counts the events; this package reads and sums the counts.
 */
package dev.queencell.broker.history;
