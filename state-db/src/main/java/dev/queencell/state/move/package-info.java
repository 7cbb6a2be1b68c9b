/**
 * Moves clusters between cells, as jobs that survive restarts. Never looks into the rows that it
 * carries from one broker to the other.
 */
package dev.queencell.state.move;
