/**
 * Child processes: the user that they run as, their deadlines, and the files that they leave.
 *
 * <p>Knows no particular program; PostgreSQL's own ways are in {@code postgres}.
 */
package dev.queencell.cell.process;
