/**
 * Stores the keyed entries that change atomically with a commit: key-value state, timers, stream
 * state and SQS deduplication ids. Does not interpret their values.
 */
package dev.queencell.broker.writer.entries;
