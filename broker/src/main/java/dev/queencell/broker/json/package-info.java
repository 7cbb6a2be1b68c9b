/**
 * Validates, slices and writes JSON as bytes, without trees.
 *
 * <p>Payload bytes pass through unchanged.
 */
package dev.queencell.broker.json;
