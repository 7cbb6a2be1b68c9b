/**
 * Watches a long run: records one row per check from the files of run and cell, and detects lasting
 * growth or decline.
 *
 * <p>Owns the definition of a trend and the files {@code RUN-ID.soak.csv} and {@code
 * RUN-ID.soak.json}. {@code tools/soak.sh} measures and stops the run.
 */
package dev.queencell.measure.soak;
