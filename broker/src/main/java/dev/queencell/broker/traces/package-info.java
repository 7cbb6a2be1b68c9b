/**
 * Stores traces, the events that clients attach to messages, and finds them by message and by name.
 */
package dev.queencell.broker.traces;
