/**
 * The producer: gathers messages into pushes, retries them, and keeps each partition's order. Start
 * at {@code Dispatcher}. Encodes no payload.
 */
package dev.queencell.client.internal.send;
