/** Lets key-value operations and timers commit with the messages of a transaction. */
package dev.queencell.broker.features.transactions;
