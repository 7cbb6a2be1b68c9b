/**
 * Evicts idle partitions from memory (<em>pages them out</em>), and reads them back from PostgreSQL
 * when a request, a consumer's backlog or retention needs them; begin with {@code Pager}. It makes
 * no decision about a message: the writer's other packages work only on partitions in memory. They
 * reach this one through a queue's {@code Activity} ({@code IdlePartitions}) and {@code PagedOut}
 * ({@code PagedQueue}), and a group's {@code Rotation} ({@code Lap}).
 *
 * <h2>Words of the writer</h2>
 *
 * <p>A partition stores its messages in batches (<em>segments</em>), and is <em>filled</em> if it
 * has any. A consumer group <em>pops</em> them from its <em>cursor</em> (its position); those that
 * it has yet to complete are <em>pending</em>, or its <em>backlog</em>. A <em>subscriber</em> reads
 * all partitions, and is at the start of those where it has no cursor (<em>unread</em> ones). It
 * gets nothing while its first cursors are placed (<em>seeding</em>). Other groups pop partitions
 * <em>by name</em>. A queue leases either <em>spans</em> (ranges) or single messages. A partition
 * is <em>finished</em> if it is empty or its readers have completed all. A push makes it
 * <em>fresh</em>, which keeps it in memory until it is finished or too many are fresh.
 *
 * <p>A message is <em>open</em> if a group has received it or set it aside, and has not completed
 * it. It is <em>waiting</em> while a delay or retry is not due. It has a row of its own, and is
 * <em>deferred</em> while it is only there, as are all in a paged-out partition. The row may hold a
 * <em>copy</em> of the message, which then <em>outlives</em> its segment. Such rows are
 * <em>outdated</em> if a change of the whole queue has ended their messages, or has changed when
 * they expire. A cursor is <em>delayed</em> while its next new message is not due, and
 * <em>blocked</em> while it can deliver no open one either, as in a backoff.
 *
 * <p>Each <em>pass</em> of the writer's loop fills one <em>open commit</em>. To <em>touch</em> a
 * group has its waiting pops served again; {@code touch(null)} singles out no partition. {@code
 * activity.review()} has the pager visit a queue at the end of the pass. A queue's {@code charge}
 * is the heap billed to its tenant, and is <em>released</em> when the queue is deleted or unloaded.
 *
 * <h2>A partition's states</h2>
 *
 * <ul>
 *   <li><em>In memory</em>: a {@code Partition} in its queue. Its row has the epoch 0. {@code
 *       IdlePartitions} offers it for a page-out once it is long unused, or one of too many.
 *   <li><em>Paged out</em>: only rows. {@code PageOut} has brought them up to date, and stamped the
 *       partition's row with the queue's current epoch.
 *   <li><em>Built</em>: {@code PartitionRead} has made <em>detached</em> objects from those rows.
 *       They are only looked at, as for a list, unless {@code PageIn.take} <em>pages them in</em>.
 * </ul>
 *
 * <p>The reader thread runs the SQL; all else runs on the writer thread. A queue has one read at a
 * time, and pages nothing out meanwhile. If the queue changes in a way that the result would undo,
 * the read is <em>discarded</em> and repeated. So no result is merged with later changes.
 *
 * <h2>What stays in memory</h2>
 *
 * <p>One {@code PagedQueue} ({@code paged} in the code) stands for all paged-out partitions of a
 * queue, with a {@code PagedGroup} ({@code own}) for each group that reads them. Its size does not
 * depend on their number. It has their totals ({@code PagedSums}), and positions in the indexes of
 * their rows, in fields named {@code ...After}. Each position says that no partition up to it needs
 * some work, such as delivery or retention. A page-out may rewind it, and a <em>walk</em> ({@code
 * Walks}, {@code DelayWalks}) advances it, one <em>page</em> of partitions at a time. {@code
 * Position.END} means that there is nothing to do. {@code own.ready} has the <em>bounds</em> of a
 * group's due backlog, one by last write and one by id; it lies beyond both. A group is <em>caught
 * up</em> if they and its {@code delayedAfter} are at the end, and else <em>lagging</em>.
 *
 * <p>Retention has a walk for each {@code Expiry} rule. {@code AGE} and {@code COMPLETION} delete
 * old and completed messages, and go by a partition's oldest one. The two rules for disuse delete
 * empty partitions, and go by last use. In the <em>grace period</em> after an upgrade from release
 * 0.7, completed messages are kept for the groups that pop by name.
 *
 * <p>A subscription, seek or purge can't rewrite millions of rows. {@code PagedChanges} records it
 * under a new <em>epoch</em>, the number of that change, and it is applied to a partition of an
 * earlier epoch when that partition is built. A recorded subscription or seek is a
 * <em>placement</em>, since it places a group's cursors: a {@code SUBSCRIPTION} only the missing
 * ones, a {@code SEEK} all, and a {@code SEEK_BACK} moves none forward. If arithmetic can't tell
 * the new totals, a {@code Recount} scans for them; until it ends ({@code isCounting}), backlogs
 * are upper bounds. In a <em>scan</em>, SQL adds up the partitions that a {@code Summable} selects
 * (paged out before an epoch, with no message older than a time, and none deferred), and the others
 * are built.
 *
 * <h2>What brings a partition back</h2>
 *
 * <ul>
 *   <li>A request names it, and waits for a <em>lookup</em> ({@code Lookups}).
 *   <li>A group with a paged-out backlog goes through the partitions by id, in <em>laps</em>.
 *       {@code LapRefill} keeps the next ones, the lap's <em>window</em>, in memory.
 *   <li>A delayed message (a <em>job</em>) or a retry falls due, or retention reaches it.
 *   <li>A group's status needs it: one partition as the <em>sample</em> that gives its lag an age,
 *       and one with its next due message.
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
