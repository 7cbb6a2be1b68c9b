/**
 * What all ways of delivery have in common, and the interface that hides them; begin with {@code
 * DeliveryMode}. The packages {@code span} and {@code jobs} implement it.
 *
 * <p>A partition is a log of messages with consecutive offsets, stored in batches
 * (<em>segments</em>), of which retention deletes the oldest. A <em>cursor</em> is one consumer
 * group's position in one partition: the last offset that it is done with ({@code committed}).
 * {@code Cursors} creates it, and {@code Subscriptions} <em>places</em> it at its start. {@code
 * markDirty} has it stored; {@code markReady} and {@code followHead} queue it for pops, in its
 * group's <em>rotation</em>. A group <em>subscribes</em> to all partitions, or pops single ones
 * <em>by name</em>. The group of pops that name none is <em>queue mode</em>, which SQS uses too.
 * One that <em>conflates</em> gets only each partition's newest message.
 *
 * <p>A <em>pop</em> collects an <em>offer</em> from each of some cursors in a {@code Basket};
 * taking an offer <em>leases</em> its messages until a deadline. A message is <em>open</em> while
 * it is tracked by itself, leased or waiting. One that a group gives up on becomes a <em>dead
 * letter</em>, or is <em>redriven</em> to another queue of SQS.
 *
 * <p>Everything here runs on the writer thread. A database (<em>cold</em>) read runs on another,
 * and its callback must expect that the cursor has changed meanwhile.
 */
package dev.queencell.broker.writer.delivery;
