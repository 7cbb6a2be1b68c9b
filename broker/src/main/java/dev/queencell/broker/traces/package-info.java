/** Stores traces, the clients' notes on messages, and finds them by message and by name. */
package dev.queencell.broker.traces;
