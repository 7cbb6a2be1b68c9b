/**
 * Background deletion of old messages, deduplication keys, message traces and statistics, and of
 * the rows of deleted queues, groups and partitions. Truncates dead child tables, and compacts
 * tables when disk space is short.
 *
 * <p>A message is deleted only after a commit has made it unreachable. The broker's writer thread
 * decides which messages are too old.
 *
 * <p>The thread pauses after each statement and each decision of the writer for as long as that
 * took, and what falls due meanwhile waits for the next interval, so that its other work gets a
 * turn.
 */
package dev.queencell.broker.retention;
