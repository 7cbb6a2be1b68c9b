/**
 * The message browser: lists stored messages with their status, and finds a message by partition
 * and transaction id.
 *
 * <p>Reads the database directly, in bounded pages. Changes nothing.
 */
package dev.queencell.broker.browse;
