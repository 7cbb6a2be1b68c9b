/**
 * Queue logic as pure functions: acknowledgements, message visibility, retention and queue options.
 * Also the data structures for deduplication and for the rate limit {@code partitionRate}. Reads no
 * clock and no database.
 */
package dev.queencell.broker.engine.rule;
