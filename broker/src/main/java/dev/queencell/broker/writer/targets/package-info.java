/**
 * Finds the targets that have a message to get, and records how their calls end. It calls nobody
 * and leases nothing: the proxy's deliverer pops and acknowledges in queue mode.
 *
 * <p>A call in flight is a leased message, and takes one slot of the target's concurrency. A
 * <em>listing</em> tells a proxy's long poll that a target has a message and a free slot. A failing
 * target rests; {@code TargetRules} has the thresholds and waits. A target's revision changes with
 * its settings. Its times are stored without the shift of a tenant's move, so that they survive one
 * to a broker with another clock. A time of {@code Long.MAX_VALUE} means never.
 */
package dev.queencell.broker.writer.targets;
