/**
 * Reading by offset: the records of partitions, and the partitions that changed. Never takes a
 * lease, moves a cursor or creates a queue.
 */
package dev.queencell.broker.fetch;
