/**
 * The message browser: lists stored messages with their status, and finds a message by partition
 * and transaction id (the producer's id for it).
 *
 * <p>Reads the database directly, in bounded pages. Changes nothing.
 */
package dev.queencell.broker.browse;
