/**
 * Reads a cell's home: {@code cell.env} and password files.
 *
 * <p>Writes nothing.
 */
package dev.queencell.cell.home;
