/**
 * Combines the load generator's record with the sampler's files into one summary of a benchmark
 * run, with rates over its steady window (without one, the whole run), and determines the run's
 * bottleneck.
 *
 * <p>Pure arithmetic over existing files: measures nothing, queries no running process, and always
 * gives the same result.
 */
package dev.queencell.measure.summary;
