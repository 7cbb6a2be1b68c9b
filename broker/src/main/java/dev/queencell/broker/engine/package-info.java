/**
 * Defines the message engine's interface, its immutable request and result types, its limits, and
 * the formats of its ids and keys. The writer and its callers share these types.
 *
 * <p>{@link dev.queencell.broker.engine.Engine} is the entry point. A value may compute from its
 * own fields; nothing here holds a queue's state, serves a route, runs SQL or reads the machine.
 */
package dev.queencell.broker.engine;
