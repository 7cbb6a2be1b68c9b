/**
 * Key-value state: its routes, its operations and their rules. Keeps nothing itself; the keys are
 * entries of the writer.
 */
package dev.queencell.broker.kv;
