/**
 * Deletes old messages and the rows of deleted queues, groups and partitions, and truncates dead
 * table slots.
 *
 * <p>Deletes a row only after a commit has made it dead. The writer decides which messages are too
 * old.
 */
package dev.queencell.broker.retention;
