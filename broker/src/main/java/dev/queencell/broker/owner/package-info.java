/**
 * Runs the broker as the single owner of its database: acquires the ownership, loads the stored
 * state, serves until the ownership is lost, and retries the requests of a rejected commit.
 *
 * <p>{@link dev.queencell.broker.owner.OwnerEngine} is the entry point.
 */
package dev.queencell.broker.owner;
