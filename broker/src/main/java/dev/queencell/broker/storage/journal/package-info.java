/**
 * Persists the changes that the broker's single writer thread makes: one database transaction
 * carries the changes of all waiting requests (group commit), in as few round trips as PostgreSQL
 * allows.
 *
 * <p>Defines the contents of a commit, and the {@link dev.queencell.broker.storage.journal.Storage}
 * through which the writer commits, loads and reads. Has no logic for consumers, leases or time.
 */
package dev.queencell.broker.storage.journal;
