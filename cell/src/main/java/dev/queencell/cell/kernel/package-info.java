/**
 * Reads the kernel's files, those of {@code /proc} and of control groups, for status and samples.
 *
 * <p>Writes nothing and knows no cell.
 */
package dev.queencell.cell.kernel;
