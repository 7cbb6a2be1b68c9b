/**
 * Monitors a soak test (a long run): records one row per check from the files of the run and the
 * cell, and detects sustained growth or decline.
 *
 * <p>Defines what counts as a trend, and the files {@code RUN-ID.soak.csv} and {@code
 * RUN-ID.soak.json}. {@code tools/soak.sh} runs and stops the load.
 */
package dev.queencell.measure.soak;
