/** The part of the load program of {@code tests/bench/peers} that needs a JVM. */
package dev.queencell.peers;
