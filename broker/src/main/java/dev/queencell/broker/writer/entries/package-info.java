/**
 * Holds the values by key that change with a commit: key-value state, timers, streams and SQS
 * deduplication ids. Does not interpret a value.
 */
package dev.queencell.broker.writer.entries;
