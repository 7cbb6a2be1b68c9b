/**
 * Queues, partitions, consumer groups and cursors in memory; and what every other package of the
 * writer needs beside them: the open commit, database reads, quotas and counters. It knows no way
 * of delivery and no kind of request. Only the writer's single thread uses it, unless a comment
 * says otherwise.
 *
 * <p>A {@code Queue} has {@code Partition}s and consumer {@code Group}s, and a {@code GroupCursor}
 * is one group's position in one partition. A ready cursor waits for its turn in the group's {@code
 * Rotation}. In a FIFO queue of the Amazon SQS API, each message group is a partition. A tenant's
 * plan includes a number of partitions per queue, whose rows cost no storage quota.
 *
 * <p>The package {@code paging} pages idle partitions out, behind three types of this one: a queue
 * reports events to its {@code Activity}, and has totals of those partitions in its {@code
 * PagedOut}; a {@code Rotation} gives them their turns.
 *
 * <p>Each pass changes this state, and adds the matching rows to the {@code OpenCommit}. So memory
 * runs ahead of the database. Rows that can be derived at a load lag further, until a checkpoint.
 * Unless it says "wall", an instant named {@code Micros} is broker time; {@code Nanos} is the
 * monotonic clock. {@code Counts.add} is a sum that logs an error, with the given text, if it falls
 * below zero.
 */
package dev.queencell.broker.writer.queue;
