/**
 * The broker's support for stream processing: registered queries (clients' stream processors),
 * their state for each partition, the request (cycle) that commits state, output and
 * acknowledgement atomically, and leases without messages (claims), under which windows are closed.
 * Windows, joins and timing are implemented in the client library.
 */
package dev.queencell.broker.features.streams;
