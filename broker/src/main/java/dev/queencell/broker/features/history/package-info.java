/**
 * Reports the queues' traffic over time, their current backlog, the causes of their dead letters,
 * the broker's CPU and memory, and PostgreSQL's statistics.
 *
 * <p>The broker's writer thread counts the events; this package reads and sums the counts.
 */
package dev.queencell.broker.features.history;
