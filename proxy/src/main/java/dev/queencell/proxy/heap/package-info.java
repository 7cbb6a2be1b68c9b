/** Divides the proxy's heap. Only states sizes; the parts keep to them. */
package dev.queencell.proxy.heap;
