/**
 * The HTTP API of the core: messages, transactions, queues, consumer groups, dead letters, and the
 * operator's routes. Parses requests and writes responses; the writer decides.
 */
package dev.queencell.broker.api;
