/**
 * JMH benchmarks of the proxy's body scans, in the measured package so that they can access its
 * package-private classes.
 */
package dev.queencell.proxy.body;
