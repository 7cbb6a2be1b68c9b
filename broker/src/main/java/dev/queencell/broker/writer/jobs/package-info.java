/**
 * The way of delivery of {@code shared} and {@code ordered} queues, in which each message has its
 * own lease and is completed by itself. Begin with {@code JobDelivery}. Only this package knows in
 * which form a message is kept. A {@code jobs} queue has partitions of both kinds, so each cursor
 * asks about its own ({@code keepsOrder}).
 *
 * <p>A partition is a log of messages (<em>frames</em>), stored in batches (<em>segments</em>).
 * Retention has deleted those below its {@code firstOffset}. A {@code MessageCursor} is one
 * consumer group's position there, and has two offsets. Up to <em>committed</em>, the group needs
 * no segment, so retention need not wait for it. Up to <em>passed</em> (the higher of that and
 * {@code handedOut}), every message is completed or <em>open</em>; those beyond are <em>new</em>,
 * and the first of them is the <em>head</em> ({@code nextWanted}). A pop that finds the head not
 * due sets the cursor's {@code headDueMicros}, which keeps pops from new messages until then; 0
 * means no such wait. The {@code LookAhead} passes long-delayed heads without a pop, and {@code
 * beforeLookAhead} keeps where pops had left passed. {@code MessageOffer} chooses a pop's messages,
 * {@code MessageAcks} decides acknowledgements, and {@code MessageTimeouts} expires leases.
 *
 * <p>A <em>seek</em> moves a cursor on a user's request, to a time or (as in a purge) to the end. A
 * group <em>skips</em> the new messages that a seek or its subscription's start passes. Open
 * messages above the new position are closed, and come again as new. The others stay in a seek
 * <em>back</em>. Any other seek completes them, except jobs due after its time if it skips nothing.
 *
 * <p>One thread, the writer, decides in memory, and adds what is <em>dirty</em> to the <em>open
 * commit</em>, its next database transaction. The {@code ColdReader} reads on another thread, after
 * that commit. Its callback runs on the writer, and must expect that the cursor has changed; an
 * empty segment stands for a deleted message. A command that has waited for a read is
 * <em>resumed</em>: it runs again from its start. Pops skip a cursor that is <em>fetching</em>
 * (being read for a pop) or <em>gone</em> (deleted), and a group that is <em>seeding</em> (its
 * subscription is still placing its cursors). A pop's <em>terms</em> bring the tenant's limits.
 *
 * <p>Delays and ages count from {@code ageFrom}: a message's creation time, corrected for outages
 * that a wrong wall clock made seem longer. {@code Long.MAX_VALUE} means never or none, and the
 * offset -1 lies before all messages, so {@code open.after(-1)} is the first in memory.
 *
 * <h2>An open message's states</h2>
 *
 * <p>An {@code OpenMessage} has a database row of its own, from the commit that opens it to the one
 * that closes it. The usual changes are:
 *
 * <pre>
 * NEW      to LEASED   a pop takes it
 * NEW      to WAITING  a pop or the LookAhead sets it aside, since its delay is not over
 * LEASED   to WAITING  it has failed and backs off, or its consumer has postponed it
 * LEASED   to VISIBLE  its lease has expired, or was given back
 * LEASED   to SPENT    its last allowed lease has expired; it is read to become a dead letter
 * WAITING  to VISIBLE  it falls due
 * VISIBLE  to LEASED   a pop takes it
 * any open to CLOSED   it is completed, becomes a dead letter, expires, or a seek ends it
 * </pre>
 *
 * <p>A message with a delay of its own is a <em>delayed job</em>, or just a job. A visible message
 * goes before new ones, unless it has <em>returned</em> from a lease in a {@code shared} queue:
 * those take turns with the others ({@code DueMessages}). After a change, {@code
 * MessageCursor.settle} recomputes the committed offset, the cursor's readiness for pops, and its
 * one <em>wakeup</em> (an in-memory deadline).
 *
 * <p>A message that may have made a batch fail <em>comes alone</em>, in a pop of its own. A
 * <em>target</em> is a URL that the proxy calls with each message; a call is <em>cut</em> if the
 * proxy stops meanwhile. A <em>redrive</em> moves a message to an SQS dead-letter queue. A
 * <em>detached</em> cursor was built from its rows only to be looked at, and is <em>charged</em> to
 * no heap budget or quota until attached.
 *
 * <h2>Where an open message is</h2>
 *
 * <p>{@code OpenBudget} bounds the open messages in memory, so one without a lease may be
 * <em>offloaded</em>: memory keeps its offset, and the rest is only in its row. A pop or an
 * acknowledgement <em>loads</em> it again. A <em>review</em> reads such rows to count or expire
 * them. A cursor that the budget holds back is <em>at the open limit</em>. Its fields {@code
 * deferred} and {@code redeliveries} may be shared empty sets; add only through the methods of
 * those names, which create its own.
 *
 * <ul>
 *   <li>In a {@code shared} queue, a message that has long to wait is <em>deferred</em> ({@code
 *       DeferredMessages}), and is found again by its due time.
 *   <li>A visible message that no pop takes joins the {@code OffloadedRedeliveries}, and is found
 *       again by its offset.
 * </ul>
 *
 * <h2>Copies</h2>
 *
 * <p>One open message would keep all later segments from retention. So the row of a deferred
 * message, or of one that has been open for minutes (a <em>straggler</em>), gets a <em>copy</em> of
 * the message, and the committed offset passes it. Code handles a copy as a segment of one message,
 * named {@code content}. Once the original is deleted, only that group has the message. {@code
 * Backfill} gives such messages to a group that starts or seeks in the past, and {@code Requeue}
 * saves them before a group is deleted. If the deleted group was the queue's last, its jobs are
 * <em>orphaned</em>, and the next group <em>inherits</em> them.
 */
package dev.queencell.broker.writer.jobs;
