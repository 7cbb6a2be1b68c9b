/**
 * Delivers the messages of queues to their targets, the HTTP endpoints that tenants have set. The
 * {@link dev.queencell.proxy.features.targets.Deliverer} is an ordinary consumer: it pops, calls
 * and acknowledges. It stores nothing; retries, order and the state of a target are the broker's.
 */
package dev.queencell.proxy.features.targets;
