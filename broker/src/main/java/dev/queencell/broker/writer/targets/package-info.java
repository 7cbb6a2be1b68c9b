/**
 * Finds the targets (the HTTP endpoints of queues) that have a message to get, and records how
 * their calls end. It calls nobody and leases nothing: the proxy's deliverer pops and acknowledges
 * as any consumer does.
 *
 * <p>A call in flight is a leased message of the queue's default group, and takes one
 * <em>slot</em>. A <em>listing</em> tells a proxy's long poll that a target has a message and a
 * free slot. A target's backoff is its <em>rest</em>; {@code TargetRules} has the thresholds and
 * waits.
 */
package dev.queencell.broker.writer.targets;
