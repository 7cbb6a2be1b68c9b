/**
 * Defines the engine's calls, values and limits.
 *
 * <p>{@link dev.queencell.broker.engine.Engine} is the entry point. Decides nothing, serves no
 * route and runs no SQL.
 */
package dev.queencell.broker.engine;
