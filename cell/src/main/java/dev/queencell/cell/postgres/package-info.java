/**
 * Manages the cell's PostgreSQL: its binaries, a data directory, and the scripts' database
 * commands.
 *
 * <p>Defines no schema and chooses no size: settings come from {@code plan}.
 */
package dev.queencell.cell.postgres;
