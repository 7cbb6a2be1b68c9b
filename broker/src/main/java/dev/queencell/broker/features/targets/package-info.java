/**
 * The HTTP routes of targets, the endpoints to which a queue's messages are delivered: those by
 * which tenants manage them, and those of the proxy's deliverer. The broker never calls a target.
 */
package dev.queencell.broker.features.targets;
