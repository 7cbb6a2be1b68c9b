/**
 * Validates, slices and writes JSON as bytes, without building trees, and converts a message's
 * headers to their stored JSON form.
 *
 * <p>Payload bytes pass through unchanged.
 */
package dev.queencell.broker.api.json;
