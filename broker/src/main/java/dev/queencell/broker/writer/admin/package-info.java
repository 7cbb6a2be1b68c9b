/**
 * Applies management requests ({@code QueueAdmin}, {@code GroupAdmin}), and builds the immutable
 * snapshots that other threads show (all other classes). It runs on the writer thread, which serves
 * all tenants, so long work comes in short <em>steps</em>. Changes go to the open commit.
 *
 * <p>A <em>cursor</em> is a group's position in one partition, and its <em>backlog</em>,
 * <em>lag</em> or <em>pending</em> count is what it has yet to complete. A group pops partitions
 * <em>by name</em>, or is <em>registered</em> and then <em>subscribes</em>: it reads all, from the
 * beginning where it has no cursor yet (the partition is <em>unread</em>). An <em>open</em> message
 * is tracked by itself, leased or <em>waiting</em> for a delay or retry; a <em>straggler</em> is
 * one that has outlived its stored batch (<em>segment</em>), as a copy. A <em>seek</em> moves a
 * group's cursors, and a <em>purge</em> empties partitions. An <em>awaited</em> queue has only been
 * popped so far, and {@code directory.find} skips it. A <em>discovery</em> pop reads all queues
 * with a label (a namespace or task). Of an <em>unloaded</em> tenant, memory has only a
 * <em>summary</em> with its totals. A {@code Timeline} maps stored times to the wall clock.
 */
package dev.queencell.broker.writer.admin;
