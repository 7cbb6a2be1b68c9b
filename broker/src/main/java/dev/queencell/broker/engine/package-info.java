/**
 * Defines the engine's calls, values and limits, and the forms of its ids and keys. The writer and
 * its callers share these types.
 *
 * <p>{@link dev.queencell.broker.engine.Engine} is the entry point. A value may compute from its
 * own fields; nothing here holds a queue's state, serves a route, runs SQL or reads the machine.
 */
package dev.queencell.broker.engine;
