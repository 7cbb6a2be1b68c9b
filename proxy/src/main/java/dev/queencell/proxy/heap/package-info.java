/**
 * Divides the proxy's heap among its components. Only computes the sizes; each component enforces
 * its own.
 */
package dev.queencell.proxy.heap;
