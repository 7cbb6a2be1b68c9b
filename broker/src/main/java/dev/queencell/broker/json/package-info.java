/**
 * Validates, slices and writes JSON as bytes, without trees, and brings a message's headers into
 * their stored JSON form.
 *
 * <p>Payload bytes pass through unchanged.
 */
package dev.queencell.broker.json;
