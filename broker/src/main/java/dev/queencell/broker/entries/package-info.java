/**
 * The code that key-value state, timers and stream processing share, since all are stored as rows
 * (entries) of one table: reads of that table, error responses, the thread that fires timers and
 * expires keys, and the operator's routes that pause them and delete a tenant's state. Changes
 * entries only through the broker's writer thread.
 */
package dev.queencell.broker.entries;
