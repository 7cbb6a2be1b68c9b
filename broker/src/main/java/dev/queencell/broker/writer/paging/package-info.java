/**
 * Evicts idle partitions from memory (<em>pages them out</em>), and reads them back from PostgreSQL
 * when a request, a consumer's backlog or retention needs them; begin with {@link
 * dev.queencell.broker.writer.paging.Pager}. It makes no decision about a message: the writer's
 * other packages work only on partitions in memory. They reach this one through a queue's {@code
 * Activity} ({@code IdlePartitions}) and {@code PagedOut} ({@code PagedQueue}), and a group's
 * {@code Rotation} ({@code Lap}).
 *
 * <h2>A partition's states</h2>
 *
 * <ul>
 *   <li><em>In memory</em>: a {@code Partition} in its queue, with a <em>cursor</em> (a position)
 *       for consumer groups that read it. Its row has the epoch 0.
 *   <li><em>Paged out</em>: only rows. {@code PageOut} has brought them up to date, and stamped the
 *       partition's row with the queue's current epoch.
 *   <li><em>Built</em>: {@code PartitionRead} has made objects from those rows. They are only
 *       looked at, as for a list, and dropped, unless {@code PageIn} puts them into the queue
 *       (<em>pages them in</em>).
 * </ul>
 *
 * <p>The reader thread runs the SQL; all else runs on the writer thread. A queue has one read at a
 * time, and pages nothing out meanwhile. If the queue changes in a way that the result would undo,
 * the read is <em>discarded</em> and repeated. So a result never has to be merged with later
 * changes.
 *
 * <h2>What leaves</h2>
 *
 * <p>{@code IdlePartitions} offers a partition that some periodic <em>reviews</em> in a row have
 * found unused, and the oldest ones while there are too many. {@code PagingSizes} has those bounds,
 * and the <em>slack</em> by which they may be exceeded before page-ins are held back.
 *
 * <h2>What stays in memory</h2>
 *
 * <p>One {@code PagedQueue} stands for all paged-out partitions of a queue, with a {@code
 * PagedGroup} for each group that reads them. Its size does not depend on their number, and {@code
 * PagingState} stores it. It has:
 *
 * <ul>
 *   <li>Totals of messages, bytes and backlogs ({@code PagedSums}), to which a page-out adds and
 *       from which a page-in subtracts.
 *   <li>Positions in the indexes of the partitions' rows, in fields named {@code ...After}. Each
 *       says that no partition up to it needs some work, such as delivery or retention. A page-out
 *       may rewind a position, and a <em>walk</em> ({@code Walks}, {@code DelayWalks}) advances it,
 *       one <em>page</em> of partitions at a time. {@code Position.END} means that there is nothing
 *       to do.
 * </ul>
 *
 * <h2>Changes of a whole queue</h2>
 *
 * <p>A subscription, seek or purge can't rewrite millions of rows. {@code PagedChanges} records it
 * under a new <em>epoch</em>, the number of that change, and it is applied to a partition of an
 * earlier epoch when that partition is built. A recorded subscription or seek is a
 * <em>placement</em>, since it places a group's cursors. If arithmetic can't tell the new totals, a
 * {@code Recount} scans for them.
 *
 * <h2>What brings a partition back</h2>
 *
 * <ul>
 *   <li>A request names it, and waits for a <em>lookup</em> ({@code Lookups}).
 *   <li>A group with a paged-out backlog goes through the partitions by id, in <em>laps</em>.
 *       {@code LapRefill} keeps the next ones, the lap's <em>window</em>, in memory.
 *   <li>A delayed message (a <em>job</em>) or a retry falls due, or retention reaches the
 *       partition.
 *   <li>A group's status needs it: one partition as the <em>sample</em> that gives its lag an age,
 *       and one with its next due message.
 * </ul>
 *
 * <p>A message is <em>open</em> if a group has received it or set it aside, and has not completed
 * it. It has a row of its own, and is <em>deferred</em> while it waits only there; in a paged-out
 * partition all open messages count as deferred. The row may hold a <em>copy</em> of the message,
 * which then <em>outlives</em> the stored batch (<em>segment</em>) that retention deletes. Such
 * rows are <em>outdated</em> if a change of the whole queue has ended their messages, or has
 * changed when they expire.
 *
 * <h2>Columns of a paged-out partition</h2>
 *
 * <ul>
 *   <li>{@code paged_ready}: some group had a due backlog, so laps read the row.
 *   <li>{@code paged_due_micros}: when a blocked backlog or the next deferred message is due, or
 *       one expires.
 *   <li>{@code paged_last_due_micros}: when the last delayed job is due, if one is waiting, to be
 *       inherited or deferred.
 *   <li>{@code paged_deferred_rows}, {@code paged_deferred_bytes}, {@code paged_outliving}: the
 *       deferred messages, their size, and how many have no segment.
 * </ul>
 */
package dev.queencell.broker.writer.paging;
