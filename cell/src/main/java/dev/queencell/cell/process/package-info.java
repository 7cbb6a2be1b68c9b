/**
 * Runs child processes: the user that they run as, their timeouts, and deleting the files that they
 * leave.
 *
 * <p>Independent of any particular program; PostgreSQL's specifics are in {@code postgres}.
 */
package dev.queencell.cell.process;
