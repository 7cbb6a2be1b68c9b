/**
 * The in-memory state that the writer's other packages work on: queues, partitions, consumer groups
 * and cursors, the open commit, the clock, database reads and counters. It depends on no delivery
 * mode and no kind of request.
 *
 * <p>A {@code Queue} has {@code Partition}s, which are logs of messages stored in batches
 * (<em>segments</em>), and consumer {@code Group}s. A {@code GroupCursor} is one group's position
 * in one partition. A group <em>subscribes</em> to all partitions, or pops single ones <em>by
 * name</em>; while a new subscription's cursors are placed, the group is <em>seeding</em>. A cursor
 * that may have a message to deliver is <em>ready</em>. A message is <em>pending</em> until the
 * group has completed it, and <em>open</em> while it is tracked by itself: leased, or waiting for a
 * delay, a retry or the next pop. An open message that waits only in its database row is
 * <em>deferred</em>, and that row may hold a <em>copy</em> of it, which outlives its segment. An
 * idle partition may be <em>paged out</em>: it then exists only as rows, and its queue keeps
 * totals. The notes of the packages {@code delivery} and {@code paging} tell the rest.
 *
 * <p>Each <em>pass</em> of the writer's loop changes this state, and adds the matching rows to the
 * {@code OpenCommit}. So memory runs ahead of the database. If a commit fails, the <em>term</em>
 * (this broker's period as the database's owner) ends, and all state is loaded anew. Unless it says
 * "wall", an instant named {@code Micros} is {@link dev.queencell.broker.writer.clock.BrokerTime
 * broker time}, and one named {@code Nanos} is of the monotonic clock.
 */
package dev.queencell.broker.writer.queue;
