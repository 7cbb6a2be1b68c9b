/**
 * Looks at messages without taking them: which there are, what has become of each, and one by its
 * address.
 *
 * <p>Reads beside the writer, in bounded pages. Changes nothing.
 */
package dev.queencell.broker.browse;
