/**
 * Reads the kernel's files in {@code /proc} and of control groups, for status reports and
 * measurements.
 *
 * <p>Writes nothing, and is independent of any cell.
 */
package dev.queencell.cell.kernel;
