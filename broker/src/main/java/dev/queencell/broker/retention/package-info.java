/**
 * Background deletion of old messages, deduplication keys, message traces and statistics, and of
 * the rows of deleted queues, groups and partitions. Truncates dead child tables, and compacts
 * tables when disk space is short.
 *
 * <p>A message is deleted only after a commit has made it unreachable. The broker's writer thread
 * decides which messages are too old.
 */
package dev.queencell.broker.retention;
