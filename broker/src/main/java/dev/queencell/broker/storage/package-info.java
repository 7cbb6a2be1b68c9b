/**
 * The broker's storage model and database access: row records, queue options, the encoding of
 * segments (stored batches of messages) and their readers, migrations, connections and their
 * fencing, and the free space of the database's disk.
 *
 * <p>Other packages keep their own SQL statements. Has no logic for appends, leases or
 * acknowledgements.
 */
package dev.queencell.broker.storage;
