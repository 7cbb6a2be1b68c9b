/**
 * The Java part of the load program in {@code tests/bench/peers}, which compares the cell with
 * other queue systems.
 */
package dev.queencell.peers;
