/**
 * Lists messages with their status, and finds a message by its address.
 *
 * <p>Reads beside the writer, in bounded pages. Changes nothing.
 */
package dev.queencell.broker.browse;
