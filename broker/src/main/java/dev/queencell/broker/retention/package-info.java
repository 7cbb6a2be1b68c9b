/**
 * Deletes old messages, transaction keys, traces and history, and the rows of deleted queues,
 * groups and partitions. Truncates dead table slots, and compacts tables when the disk is short.
 *
 * <p>Deletes a row only after a commit has made it dead. The writer decides which messages are too
 * old.
 */
package dev.queencell.broker.retention;
