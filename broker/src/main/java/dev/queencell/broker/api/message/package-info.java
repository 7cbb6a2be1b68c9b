/**
 * The HTTP routes and JSON formats of the message API: push, pop, acknowledgement, lease extension
 * and transaction.
 *
 * <p>Parses requests into calls of the queue engine, and serialises the engine's results. Has no
 * delivery logic.
 */
package dev.queencell.broker.api.message;
