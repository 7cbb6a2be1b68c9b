/**
 * The single-queue load modes: {@code max} (as fast as the broker accepts), {@code openloop} (at a
 * fixed rate) and {@code order} (one producer that waits for every response). They use no tenants.
 */
package dev.queencell.loader.throughput;
