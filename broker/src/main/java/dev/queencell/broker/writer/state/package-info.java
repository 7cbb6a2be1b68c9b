/**
 * What the other rooms decide on: queues, partitions, groups and cursors, the open commit, the
 * clock, the reads of what is not in memory, and the counters. Knows no mode of delivery, and no
 * kind of request.
 */
package dev.queencell.broker.writer.state;
