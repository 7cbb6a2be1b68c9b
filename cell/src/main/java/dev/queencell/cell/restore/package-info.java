/**
 * Decides how a cell comes back from a backup: which backup and which WAL, whether a replay was
 * sound, and what a rehearsal may not do before it takes over.
 *
 * <p>Only reads. The scripts copy the files, and run PostgreSQL.
 */
package dev.queencell.cell.restore;
