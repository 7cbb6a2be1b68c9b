/**
 * The code that key-value state, timers and streams share, since all are stored as entries of one
 * table: reads of that table, error responses, the thread for due entries, and the operator's
 * routes that pause them and delete a tenant's state. Changes entries only through the writer.
 */
package dev.queencell.broker.entries;
