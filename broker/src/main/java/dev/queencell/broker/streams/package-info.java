/**
 * Streams: queries, their state for each partition, and the cycle that commits state, output and
 * acknowledgement together. Windows, joins and timing are the client library's.
 */
package dev.queencell.broker.streams;
