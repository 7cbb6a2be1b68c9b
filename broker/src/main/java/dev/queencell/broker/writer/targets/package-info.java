/**
 * Finds the targets (the HTTP endpoints of queues) that have a message to get, and records how
 * their calls end. It calls nobody and leases nothing: the <em>deliverer</em>, a part of the proxy
 * process, pops and acknowledges as the queue's default group (<em>queue mode</em>).
 *
 * <p>A call in flight is a leased message, and takes one <em>slot</em> of the target's concurrency.
 * A <em>listing</em> tells a proxy's long poll that a target has a message and a free slot. A
 * target's backoff is its <em>rest</em>; {@code TargetRules} has the thresholds and waits. Its
 * <em>revision</em> changes with its settings. Its times are stored <em>unshifted</em>, so that
 * they survive a tenant's move to a broker with another clock. A group's <em>rotation</em> lines up
 * its partitions for pops. A waiting pop is <em>parked</em>, and an <em>unloaded</em> tenant is not
 * in memory. A time of {@code Long.MAX_VALUE} means never.
 */
package dev.queencell.broker.writer.targets;
