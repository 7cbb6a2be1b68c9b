/**
 * The message browser: lists stored messages with their status, finds a message by partition and
 * transaction id (the producer's id for it), and tells a sender the state of one job.
 *
 * <p>Reads the database directly, in bounded pages. Changes nothing.
 */
package dev.queencell.broker.features.browse;
