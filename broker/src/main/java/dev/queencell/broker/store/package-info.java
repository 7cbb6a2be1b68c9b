/**
 * Defines the stored form: rows, migrations, the bytes of a segment, and the database sessions.
 *
 * <p>Other packages keep their own SQL statements. Decides nothing about appends, leases or
 * acknowledgements.
 */
package dev.queencell.broker.store;
