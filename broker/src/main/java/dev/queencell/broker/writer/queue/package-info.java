/**
 * Queues, partitions, consumer groups and cursors in memory; and what every <em>feature</em>
 * (another package of the writer) needs beside them: the open commit, database reads, quotas and
 * counters. It knows no way of delivery and no kind of request. Only the writer's single thread
 * uses it, unless a comment says otherwise.
 *
 * <p>A {@code Queue} has {@code Partition}s, which are logs of messages stored in batches
 * (<em>segments</em>), and consumer {@code Group}s. A {@code GroupCursor} is one group's position
 * in one partition. A <em>pop</em> asks for a group's messages; it is in <em>queue mode</em> if it
 * names no group, and <em>parked</em> while it waits. A group <em>subscribes</em> to all
 * partitions, or pops single ones <em>by name</em>; while a new subscription's cursors are placed,
 * the group is <em>seeding</em>. A partition with segments is <em>filled</em>, and <em>unread</em>
 * by a subscriber without a cursor there. A cursor that may have a message to deliver is
 * <em>ready</em>, and waits for its turn in the group's {@code Rotation}. A <em>seek</em> moves
 * cursors, a <em>purge</em> empties a queue, and <em>retention</em> deletes old segments.
 *
 * <p>A group leases either a <em>span</em> (the messages after its cursor) or single messages
 * (<em>jobs</em>). A message is <em>pending</em> until the group has completed it; one that is
 * given up becomes a <em>dead letter</em>. A job is <em>open</em> while it is tracked by itself:
 * leased, or waiting for a delay, a retry or the next pop. An open message that waits only in its
 * database row is <em>deferred</em>, and that row may hold a <em>copy</em> of it, which outlives
 * its segment. A new group gets the jobs that survive only as other groups' copies by a
 * <em>backfill</em>. Before a group is deleted, the jobs that only it has are appended again
 * (<em>requeued</em>). If it was the last, its waiting jobs are <em>orphaned</em>, and the next
 * group <em>inherits</em> them.
 *
 * <p>A tenant's <em>plan</em> sets its limits, and <em>includes</em> a number of partitions per
 * queue, whose rows cost no storage quota. A partition <em>has work</em> from a new message until
 * all its readers have completed everything. A queue may be one of the Amazon SQS API; if it is
 * <em>FIFO</em>, each of its <em>message groups</em> is a partition. An idle tenant's queues are
 * <em>unloaded</em> from memory, and what their rows lack is <em>saved</em> as bytes.
 *
 * <p>An idle partition may be <em>paged out</em>: it then exists only as rows. The package {@code
 * paging} does that behind three types of this one: a queue reports events to its {@code Activity},
 * and has totals of those partitions in its {@code PagedOut}; a {@code Rotation} gives them their
 * turns. A partition's object that was paged out, or built from rows only to be looked at, is
 * <em>detached</em>.
 *
 * <p>Each <em>pass</em> of the writer's loop changes this state, adds the matching rows to the
 * {@code OpenCommit}, and <em>closes</em> that. So memory runs ahead of the database. Rows that can
 * be derived at a load lag further, until a periodic <em>checkpoint</em>. If a commit fails, the
 * <em>term</em> (this broker's period as the database's owner) ends, and all state is loaded anew.
 * A <em>wakeup</em> is a timer on the writer's thread. Unless it says "wall", an instant named
 * {@code Micros} is broker time, which never jumps; {@code Nanos} is the monotonic clock. {@code
 * Counts.add} is a sum that logs an error, with the given text, if it falls below zero.
 */
package dev.queencell.broker.writer.queue;
