/**
 * Makes decisions durable: one transaction carries the work of all waiting requests, in as few
 * round trips as PostgreSQL allows.
 *
 * <p>Owns the shape of a commit, and the {@link dev.queencell.broker.journal.Storage} through which
 * the writer commits, loads and reads. Decides nothing about consumers, leases or time.
 */
package dev.queencell.broker.journal;
