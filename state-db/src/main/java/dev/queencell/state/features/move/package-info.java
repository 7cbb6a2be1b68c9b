/**
 * Moves clusters between cells, as jobs that survive restarts. The rows that it streams from one
 * broker to the other are opaque to it.
 */
package dev.queencell.state.features.move;
