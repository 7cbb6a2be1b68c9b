/** Starts a broker inside a test, from the package that can reach its settings. Holds no test. */
package dev.queencell.broker;
