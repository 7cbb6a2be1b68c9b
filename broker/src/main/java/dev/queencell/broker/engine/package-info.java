/**
 * Defines the message engine's interface, its request and result types, its limits, and the formats
 * of its ids and keys. The writer and its callers share these types.
 *
 * <p>{@link dev.queencell.broker.engine.Engine} is the entry point. Nothing here holds a queue's
 * state, serves a route or runs SQL.
 */
package dev.queencell.broker.engine;
