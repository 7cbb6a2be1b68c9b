/**
 * Reads several measured points together: the ladder of rates and its ceiling, the comparison of
 * two sides, the bench table.
 *
 * <p>Computes the result, and the next point to measure, from the points' summaries. Runs no point
 * itself.
 */
package dev.queencell.measure.series;
