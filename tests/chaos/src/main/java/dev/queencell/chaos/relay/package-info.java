/**
 * Relays the traffic between two processes of a cell and disrupts it, for failure tests. Never runs
 * in production.
 *
 * <p>Works on bytes and connections, and parses no protocol.
 */
package dev.queencell.chaos.relay;
