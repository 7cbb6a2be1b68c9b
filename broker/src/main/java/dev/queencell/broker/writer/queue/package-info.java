/**
 * Queues, partitions, consumer groups and cursors in memory, with their identity and offsets; and
 * what every feature needs beside them: the open commit, database reads, quotas and counters. It
 * knows no way of delivery and no kind of request.
 *
 * <p>A {@code Queue} has {@code Partition}s, which are logs of messages stored in batches
 * (<em>segments</em>), and consumer {@code Group}s. A {@code GroupCursor} is one group's position
 * in one partition. A group <em>subscribes</em> to all partitions, or pops single ones <em>by
 * name</em>; while a new subscription's cursors are placed, the group is <em>seeding</em>. A cursor
 * that may have a message to deliver is <em>ready</em>, and waits for its turn in the group's
 * {@code Rotation}.
 *
 * <p>A message is <em>pending</em> until the group has completed it, and <em>open</em> while it is
 * tracked by itself: leased, or waiting for a delay, a retry or the next pop. An open message that
 * waits only in its database row is <em>deferred</em>, and that row may hold a <em>copy</em> of it,
 * which outlives its segment.
 *
 * <p>A group leases either a <em>span</em> (the messages after its cursor) or single messages
 * (<em>jobs</em>). A new group gets the jobs that survive only as other groups' copies by a
 * <em>backfill</em>. Before a group is deleted, the jobs that only it has are appended again
 * (<em>requeued</em>). If it was the last, its waiting jobs are <em>orphaned</em>, and the next
 * group <em>inherits</em> them. A pop that names no group is in <em>queue mode</em>; one that waits
 * for messages is <em>parked</em>.
 *
 * <p>An idle partition may be <em>paged out</em>: it then exists only as rows. The package {@code
 * paging} does that behind three types of this one: a queue reports events to its {@code Activity},
 * and has totals of those partitions in its {@code PagedOut}; a {@code Rotation} gives them their
 * turns. An object of a partition that is not in its queue is <em>detached</em>.
 *
 * <p>Each <em>pass</em> of the writer's loop changes this state, and adds the matching rows to the
 * {@code OpenCommit}. So memory runs ahead of the database. Rows that can be derived at a load lag
 * further, until a <em>checkpoint</em>. If a commit fails, the <em>term</em> (this broker's period
 * as the database's owner) ends, and all state is loaded anew. Unless it says "wall", an instant
 * named {@code Micros} is broker time, which never jumps, and one named {@code Nanos} is of the
 * monotonic clock.
 */
package dev.queencell.broker.writer.queue;
