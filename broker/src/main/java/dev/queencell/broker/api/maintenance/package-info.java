/**
 * Stores the switches with which an operator pauses pushes, pops, fetches, key-value state, timers,
 * stream processing and ephemeral queues.
 *
 * <p>{@link dev.queencell.broker.api.maintenance.Maintenance} reports a pause; its callers enforce
 * it.
 */
package dev.queencell.broker.api.maintenance;
