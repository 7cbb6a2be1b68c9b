/**
 * Holds the code that key-value state, timers and streams share: the reads of their table,
 * refusals, the thread for due entries, and the operator's routes that pause them and delete a
 * tenant's state. Changes entries only through the writer.
 */
package dev.queencell.broker.entries;
