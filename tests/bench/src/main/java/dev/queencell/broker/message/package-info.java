/**
 * JMH benchmarks of the broker's message bodies, in the measured package so that they can access
 * its package-private classes.
 */
package dev.queencell.broker.message;
