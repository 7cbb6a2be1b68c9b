/**
 * Relays the traffic between two processes of a cell and disrupts it, for failure tests. Never runs
 * in production.
 *
 * <p>Knows only bytes and connections, and no protocol.
 */
package dev.queencell.measure.relay;
