/**
 * The in-memory state that the writer's other packages work on: queues, partitions, consumer groups
 * and cursors, the open commit, the clock, database reads and counters. It depends on no delivery
 * mode and no kind of request.
 */
package dev.queencell.broker.writer.state;
