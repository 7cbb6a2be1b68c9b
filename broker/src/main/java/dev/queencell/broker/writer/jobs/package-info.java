/**
 * Delivery to consumer groups in the modes {@code shared} and {@code ordered}, in which each
 * message has its own lease and is completed by itself. Begin with {@code JobDelivery}. Only this
 * package knows in which form a message is kept. A group in the mode {@code jobs} has partitions of
 * both kinds, so each cursor asks about its own ({@code keepsOrder}).
 *
 * <p>A {@code MessageCursor} has two offsets. Up to {@code committed}, the group needs no segment,
 * so retention need not wait for it. Up to {@code passed}, every message is completed or open;
 * those beyond are new. A pop that finds the first new one not due sets {@code headDueMicros},
 * which keeps pops from new messages until then. The {@code LookAhead} passes long-delayed messages
 * without a pop. {@code MessageOffer} chooses a pop's messages, {@code MessageAcks} decides
 * acknowledgements, {@code MessageTimeouts} expires leases, and {@code CursorSeek} decides what a
 * seek does to open messages.
 *
 * <p>The callback of a cold read must expect that the cursor has changed; an empty segment stands
 * for a deleted message. Delays and ages count from {@code ageFrom}: a message's creation time,
 * corrected for outages that a wrong wall clock made seem longer. {@code Long.MAX_VALUE} means
 * never or none, and the offset -1 lies before all messages, so {@code open.after(-1)} is the first
 * in memory.
 *
 * <h2>An open message's states</h2>
 *
 * <p>An {@code OpenMessage} is stored from the commit that opens it to the one that closes it. Its
 * first lease is usually recorded only in the {@code LeaseLog}. It gets its own row at the next
 * checkpoint or change, unless it is closed first. The usual changes of state are:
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
 * <p>A visible message goes before new ones, unless it has returned from a lease in a {@code
 * shared} queue: those take turns with the others ({@code DueMessages}). A message that may have
 * made a batch fail comes alone, in a pop of its own. After a change, {@code MessageCursor.settle}
 * recomputes the committed offset, the cursor's readiness for pops, and its one wakeup.
 *
 * <h2>Where an open message is</h2>
 *
 * <p>{@code OpenBudget} bounds the open messages in memory, so one without a lease may be offloaded
 * in one of two ways. A pop or an acknowledgement loads it again, and a periodic read counts or
 * expires such rows. A cursor's fields {@code deferred} and {@code redeliveries} may be shared
 * empty sets; add only through the methods of those names, which create its own.
 *
 * <ul>
 *   <li>In a {@code shared} queue, a message that has long to wait joins the {@code
 *       DeferredMessages}, and is found again by its due time.
 *   <li>A visible message that no pop takes joins the {@code OffloadedRedeliveries}, and is found
 *       again by its offset.
 * </ul>
 *
 * <h2>Copies</h2>
 *
 * <p>One open message would keep all later segments from retention. So the row of a deferred
 * message or of a straggler gets a copy of the message, and the committed offset passes it. Code
 * handles a copy as a segment of one message, named {@code content}. Once the original is deleted,
 * only that group has the message. {@code Backfill} gives such messages to a group that starts or
 * seeks in the past, and {@code Requeue} saves them before a group is deleted.
 */
package dev.queencell.broker.writer.jobs;
