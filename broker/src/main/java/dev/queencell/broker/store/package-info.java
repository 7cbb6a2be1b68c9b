/**
 * Defines what is stored and how it is reached: rows, queue options, the bytes of a segment and
 * their readers, migrations, the database sessions with their fence, and the free space of the
 * database's disk.
 *
 * <p>Other packages keep their own SQL statements. Decides nothing about appends, leases or
 * acknowledgements.
 */
package dev.queencell.broker.store;
