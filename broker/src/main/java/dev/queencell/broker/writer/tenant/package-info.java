/**
 * The writer thread's state of each tenant, which depends on no queue: whether it is loaded, its
 * plan's limits, its usage totals (<em>sums</em>), and the heap that it is charged. {@code
 * residency} <em>unloads</em> its queues from memory, which keeps only a <em>summary</em> of their
 * figures, and loads them again. A <em>term</em> is one period in which this broker owns the
 * database, and a <em>pass</em> one run of the writer's loop. A tenant <em>moves</em> when its rows
 * go to another broker (a <em>cell</em>). A <em>cursor</em> is a consumer group's position in a
 * partition.
 */
package dev.queencell.broker.writer.tenant;
