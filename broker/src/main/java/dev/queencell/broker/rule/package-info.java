/**
 * Holds the rules that need only their arguments (acknowledgements, visibility, retention and queue
 * options), and the data structures of deduplication and of {@code partitionRate}. Reads no clock
 * and no database.
 */
package dev.queencell.broker.rule;
