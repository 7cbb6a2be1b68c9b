/**
 * Turns benchmark samples into charts: series and axes, with gaps for unknown values. A chart
 * ({@code Figure}) holds data in display units; {@code page} decides its appearance.
 */
package dev.queencell.measure.figure;
