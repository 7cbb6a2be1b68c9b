/**
 * Finds the targets (the HTTP endpoints of queues) that have a message to get, and records how
 * their calls end. It calls nobody and leases nothing: the proxy's deliverer pops and acknowledges
 * as any consumer does.
 */
package dev.queencell.broker.writer.targets;
