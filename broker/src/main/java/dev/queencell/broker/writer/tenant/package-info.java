/**
 * What the writer knows of each tenant beside its queues: its state, limits, summary and sums, and
 * the heap that it is charged. Knows no queue; {@code residency} loads and unloads those.
 */
package dev.queencell.broker.writer.tenant;
