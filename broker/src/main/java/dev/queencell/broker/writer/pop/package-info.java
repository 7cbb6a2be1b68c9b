/**
 * Decides which waiting pop gets which messages, and when a pop's wait ends. Everything here runs
 * on the writer thread, except as {@code PopCommand} says. A pop reads for one consumer group: from
 * a whole queue, from one partition by name, or as a discovery pop. The proxy's deliverer pops for
 * a target like any consumer.
 *
 * <h2>The way of a pop</h2>
 *
 * <ol>
 *   <li>{@code PopArrival} checks the tenant's limits, subscribes the group, and parks the pop in
 *       its group's {@code GroupPops}, or in {@code DiscoveryPops}. Short polls are parked too, so
 *       there is one way to be served.
 *   <li>Nothing polls. A new pop, a push, an acknowledgement, an expired lease or a finished read
 *       wakes the group's pops, which marks the group. Once per pass, {@code PopMatch} visits the
 *       marked groups.
 *   <li>{@code PopClaims} takes ready cursors from the group's {@code Rotation}, and asks each for
 *       an offer. An offer leases nothing; a try collects its offers in a {@code Basket}.
 *   <li>If a message is not in memory, the offer starts a cold read. The pop then gives up all its
 *       offers, so that other pops can have those messages, and tries again when the reads have
 *       returned. {@code PopReads} bounds these tries.
 *   <li>{@code PopServer} takes the offers, which leases their messages in the open commit. The
 *       response leaves when that commit is durable.
 *   <li>{@code ParkedPops} ends the pops that get nothing. A pop that times out while it waits for
 *       reads, or for a fuller batch, first gets one more match, in which it takes what is in
 *       memory.
 * </ol>
 *
 * <h2>Why a pop may wait although messages are stored</h2>
 *
 * <ul>
 *   <li>The group is still seeding.
 *   <li>The group's rotation says "wait". A large queue has only some partitions in memory; if
 *       others need a turn, the rotation searches the database.
 *   <li>The cursor is at the open limit.
 *   <li>The tenant's memory for responses is used up ({@code awaitsCapacity}).
 *   <li>The pop is held on purpose: for a fuller batch ({@code BatchLinger}), or because its group
 *       polls far more often than messages arrive ({@code EmptyPolls}).
 * </ul>
 */
package dev.queencell.broker.writer.pop;
