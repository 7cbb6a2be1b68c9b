/**
 * JMH benchmarks of the loader's verifier, in the measured package so that they can access its
 * package-private classes.
 */
package dev.queencell.loader.account;
