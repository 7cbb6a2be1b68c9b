/**
 * Makes decisions durable: one transaction carries the work of all waiting requests, in as few
 * round trips as PostgreSQL allows.
 *
 * <p>Owns the shape of a commit and its statements. Decides nothing about consumers, leases or
 * time.
 */
package dev.queencell.broker.journal;
