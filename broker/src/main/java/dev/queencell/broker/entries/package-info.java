/**
 * The parts that key-value state, timers and streams share: reading their bodies, refusing, listing
 * their rows, working off the due ones, and the operator's switches. Changes nothing but through
 * the writer.
 */
package dev.queencell.broker.entries;
