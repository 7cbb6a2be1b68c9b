/**
 * The load mode {@code app}: simulates a typical application on one broker, with consumer groups
 * that each get every message, uneven partitions, failures, dead letters and transactions. It does
 * not measure capacity.
 */
package dev.queencell.loader.app;
