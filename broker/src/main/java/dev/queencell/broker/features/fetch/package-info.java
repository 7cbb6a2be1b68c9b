/**
 * The API for reading by offset: fetches the records of partitions, and lists the partitions that
 * changed. Never takes a lease, moves a consumer group's position or creates a queue.
 */
package dev.queencell.broker.features.fetch;
