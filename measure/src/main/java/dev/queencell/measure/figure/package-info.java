/**
 * Turns samples into figures: series and axes, with gaps for unknown values. A figure holds data in
 * display units; {@code page} decides its appearance.
 */
package dev.queencell.measure.figure;
