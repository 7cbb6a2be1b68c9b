/**
 * Reads the files in a cell's home directory: the settings in {@code cell.env}, passwords and
 * certificates.
 *
 * <p>Changes none of them.
 */
package dev.queencell.cell.home;
