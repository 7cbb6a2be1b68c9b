/** These benchmarks share the name of the measured package to reach its internal classes. */
package dev.queencell.broker.store;
