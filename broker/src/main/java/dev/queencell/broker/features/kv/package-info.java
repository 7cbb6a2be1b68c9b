/**
 * The key-value API, and the locks and semaphores built on it: their routes, operations and rules.
 * Holds no state; the broker's writer thread stores the keys in the table {@code entries}.
 */
package dev.queencell.broker.features.kv;
