/**
 * The code that key-value state, timers and stream processing share, since all are stored as rows
 * (entries) of one table: reads of that table, error responses, the thread that fires timers and
 * expires keys, and the operator's routes that pause them and delete a tenant's state. Changes go
 * through the broker's writer thread, unless a whole tenant is deleted.
 */
package dev.queencell.broker.features.entries;
