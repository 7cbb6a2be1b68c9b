/**
 * Key-value state, and the locks and semaphores on it: their routes, operations and rules. Keeps
 * nothing itself; the keys are entries of the writer.
 */
package dev.queencell.broker.kv;
