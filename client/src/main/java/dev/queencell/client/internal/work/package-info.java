/**
 * The worker: pops, prefetches, calls handlers, renews leases and acks. Start at {@code Worker}.
 * Decodes no payload.
 */
package dev.queencell.client.internal.work;
