/**
 * JMH benchmarks of the broker's storage format, in the measured package so that they can access
 * its package-private classes.
 */
package dev.queencell.broker.store;
