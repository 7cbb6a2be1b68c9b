/**
 * Stores traces, the events that clients attach to messages, and finds them by message and by the
 * names that clients label them with.
 */
package dev.queencell.broker.features.traces;
