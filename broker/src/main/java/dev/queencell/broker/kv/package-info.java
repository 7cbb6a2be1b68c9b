/**
 * The key-value API, and the locks and semaphores built on it: their routes, operations and rules.
 * Holds no state; the writer stores the keys as entries.
 */
package dev.queencell.broker.kv;
