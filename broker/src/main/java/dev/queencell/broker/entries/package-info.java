/**
 * Holds the code that key-value state, timers and streams share: refusals, lists of rows, the
 * handling of due rows, and the operator's switches. Changes entries only through the writer.
 */
package dev.queencell.broker.entries;
