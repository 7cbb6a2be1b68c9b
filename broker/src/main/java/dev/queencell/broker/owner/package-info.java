/**
 * Takes ownership of the database, loads the stored state, serves until ownership is lost, and
 * repeats the requests of a refused commit.
 *
 * <p>{@link dev.queencell.broker.owner.OwnerEngine} is the entry point.
 */
package dev.queencell.broker.owner;
