/**
 * Evicts idle partitions from memory, and reads them back from PostgreSQL when a request, a
 * consumer's backlog or retention needs them; begin with {@code Pager}. It makes no decision about
 * a message: the writer's other packages work only on partitions in memory. They reach this one
 * through a queue's {@code Activity} ({@code IdlePartitions}) and {@code PagedOut} ({@code
 * PagedQueue}), and a group's {@code Rotation} ({@code Lap}).
 *
 * <h2>A partition's states</h2>
 *
 * <ul>
 *   <li>In memory, it is a {@code Partition} in its queue, and its row has the epoch 0. {@code
 *       IdlePartitions} offers it for a page-out once it is long unused, or one of too many.
 *   <li>Paged out, it has only rows. {@code PageOut} has brought them up to date, and stamped the
 *       partition's row with the queue's current epoch. All its open messages count as deferred.
 *   <li>{@code PartitionRead} builds detached objects from those rows. They are only looked at, as
 *       for a list, unless {@code PageIn.take} pages them in.
 * </ul>
 *
 * <p>The reader thread runs the SQL; all else runs on the writer thread. A queue has one read at a
 * time, and pages nothing out meanwhile. If the queue changes in a way that the result would undo,
 * the read is discarded and repeated. So no result is merged with later changes.
 *
 * <h2>What stays in memory</h2>
 *
 * <p>One {@code PagedQueue} ({@code paged} in the code) stands for all paged-out partitions of a
 * queue, with a {@code PagedGroup} ({@code own}) for each group that reads them. Its size does not
 * depend on their number. It has their totals ({@code PagedSums}), and positions in the indexes of
 * their rows, in fields named {@code ...After}. Each position says that no partition up to it needs
 * some work, such as delivery or retention. A page-out may rewind it, and a walk ({@code Walks},
 * {@code DelayWalks}) advances it. {@code Position.END} means that there is nothing to do. A
 * group's due backlog lies beyond both {@code Bounds} in {@code own.ready}, one by last write and
 * one by id. The group is caught up if they and its {@code delayedAfter} are at the end.
 *
 * <p>Retention has a walk for each {@code Expiry} rule. {@code AGE} and {@code COMPLETION} delete
 * old and completed messages, and go by a partition's oldest one. The two rules for disuse delete
 * empty partitions, and go by last use.
 *
 * <p>A subscription, seek or purge can't rewrite millions of rows. {@code PagedChanges} records it
 * under a new epoch, and it is applied to a partition of an earlier epoch when that partition is
 * built. Rows of deferred messages are <em>outdated</em> if such a change has ended their messages,
 * or has changed when they expire. If arithmetic can't tell the new totals, a {@code Recount} scans
 * for them; until it ends ({@code isCounting}), backlogs are upper bounds. In that scan, SQL adds
 * up the partitions that a {@code Summable} selects (paged out before an epoch, with no message
 * older than a time, and none deferred), and the others are built.
 *
 * <h2>What brings a partition back</h2>
 *
 * <ul>
 *   <li>A request names it, and waits for {@code Lookups}.
 *   <li>A group's lap comes near it: {@code LapRefill} keeps the next partitions in memory.
 *   <li>A delayed message or a retry falls due, or retention reaches it.
 *   <li>A group's status needs it: {@code Samples} keeps one partition that gives the lag an age,
 *       and one with the next due message.
 * </ul>
 *
 * <p>Walks find these by the columns of a paged-out row. {@code paged_ready} says that some group
 * had a due backlog, so laps read the row. {@code paged_due_micros} is when a blocked backlog or
 * the next deferred message is due, or one expires. {@code paged_last_due_micros} is when the last
 * job is due, if one waits, is deferred, or is left for a later group. {@code paged_deferred_rows},
 * {@code paged_deferred_bytes} and {@code paged_outliving} are the number of deferred messages,
 * their size, and how many have no segment.
 */
package dev.queencell.broker.writer.paging;
