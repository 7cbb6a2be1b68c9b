/**
 * Decides which waiting pop (a request to receive messages) gets which messages, and when a pop's
 * wait ends. Everything here runs on the writer thread, except as {@code PopCommand} says.
 *
 * <h2>Kinds of pops</h2>
 *
 * <p>A pop reads for one consumer group. It names a whole queue, or one partition (a <em>pop by
 * name</em>), or a namespace or task and so all queues with that label (a <em>discovery pop</em>).
 * A <em>long poll</em> waits for messages until its timeout. A <em>short poll</em> ends as soon as
 * it is known that none is due. The proxy's deliverer, which calls a queue's HTTP endpoint (its
 * <em>target</em>), pops like any consumer.
 *
 * <h2>The way of a pop</h2>
 *
 * <p>The writer works in <em>passes</em>: it decides the waiting requests, matches pops with
 * messages, and closes one database commit for all of that.
 *
 * <ol>
 *   <li>{@code PopArrival} checks the tenant's limits, subscribes the group, and <em>parks</em> the
 *       pop: it waits in its group's {@code GroupPops}, or in {@code DiscoveryPops}. Short polls
 *       are parked too, so there is one way to be served.
 *   <li>Nothing polls. A new pop, a push, an acknowledgement, an expired lease or a finished read
 *       <em>marks</em> (touches) the group. Once per pass, {@code PopMatch} visits the marked
 *       groups.
 *   <li>A group has a <em>cursor</em>, its position, in each partition. A cursor that may have a
 *       message to deliver is <em>ready</em>, and waits for its turn in the group's {@code
 *       Rotation}, whose {@code size()} counts that <em>ready list</em>. {@code PopClaims} takes
 *       cursors from it, and asks each for an <em>offer</em>: the messages that the pop could take
 *       there. An offer leases nothing; a try collects its offers in a {@code Basket}.
 *   <li>If a message is not in memory, the offer starts a database read on another thread, and the
 *       cursor is <em>fetching</em>. The pop then gives up all its offers, so that other pops can
 *       have those messages, and tries again when the reads have returned. Each such try is a
 *       <em>round</em>; {@code PopReads} bounds them.
 *   <li>{@code PopServer} takes the offers, which leases their messages in the open commit. The
 *       response leaves when that commit is durable.
 *   <li>{@code ParkedPops} ends the pops that get nothing. A pop that times out while it waits for
 *       reads, or for a fuller batch, first gets a <em>last call</em>: one more match, in which it
 *       takes what is in memory.
 * </ol>
 *
 * <h2>Why a pop may wait although messages are stored</h2>
 *
 * <ul>
 *   <li>The group is <em>seeding</em>: its subscription is new, and its start offsets are being
 *       read or written.
 *   <li>The group's rotation says "wait". A large queue has only some partitions in memory; the
 *       rotation {@code hasMore()} if others need a turn, and <em>searches</em> the database.
 *   <li>The cursor is <em>at the open limit</em>: its group or tenant has as many <em>open</em>
 *       (delivered or set aside, and not completed) messages as it may have.
 *   <li>The tenant's memory for responses is used up, so the pop <em>awaits capacity</em>.
 *   <li>The pop is <em>held</em> on purpose: for a fuller batch ({@code BatchLinger}), or because
 *       its group polls far more often than messages arrive ({@code EmptyPolls}).
 * </ul>
 *
 * <p>A pop's <em>width</em> is the number of partitions from which it may take messages. With
 * <em>autopilot</em> the broker chooses it; in <em>shadow</em> mode that choice is only counted. A
 * <em>conflating</em> group gets only the newest message of each partition. An <em>awaited</em>
 * queue was popped before it existed, and has only groups. A <em>segment</em> is a stored batch.
 */
package dev.queencell.broker.writer.pop;
